# The sources in full:
# J. Dean, Google I/O (2008): "Failure Rates in Google Data Centers", Data Center Knowledge, 30 May 2008.
# Los Alamos (2005): failure data of the Los Alamos National Laboratory, 1996 to 2005, LA-UR-05-7318.
# Govindan et al., SIGCOMM (2016): "Evolve or Die"; four failures in five last 10 to 100 min.
title: A test lab with crashes, but no pauses or network faults
description: >-
  What a design is usually tested under: machines and processes die now and then, the network is
  perfect, nothing ever pauses or slows down.
faults:
  host-crash:
    fault: down
    on: hosts
    every: {law: exponential, mean: 652d}
    repaired-by: crew
    source: "J. Dean, Google I/O (2008): 1,000 failures in the first year of 1,800 servers"
  process-crash:
    fault: kill
    on: redis
    every: {law: exponential, mean: 365.25d}
    source: "assumed: one crash a year and Redis"
  mysqld-crash:
    fault: kill
    on: mysql
    every: {law: exponential, mean: 365.25d}
    source: "assumed: one crash a year and mysqld, as of Redis"
  mysqlfailover-crash:
    fault: kill
    on: mysqlfailover
    every: {law: exponential, mean: 365.25d}
    source: "assumed: one crash a year and daemon, as of Redis"
  latent-fault:
    fault: latent
    on: mysql
    every: {law: exponential, mean: 365.25d}
    repaired-by: crew
    noticed: at-once
    fix: {law: lognormal, median: 44min, log-sd: 1.482}
    source: "assumed: one a year, and that somebody notices at once; fix: human errors at Los Alamos
      (2005)"
people:
  crew: 1
  acknowledge: {law: lognormal, median: 4min, log-sd: 0.7}
  fix: {law: lognormal, median: 75min, log-sd: 1.253}
  restart: {law: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {law: lognormal, median: 31.6min, log-sd: 0.9}
  source: "fix: repairs of hardware at Los Alamos (2005). Assumed: acknowledge, restart, and that a
    failover by hand takes as long as a network failure at Google, Govindan et al., SIGCOMM (2016)"
