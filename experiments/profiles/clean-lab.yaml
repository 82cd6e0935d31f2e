# The sources in full:
# J. Dean, Google I/O (2008): "Failure Rates in Google Data Centers", Data Center Knowledge, 30 May 2008.
# Los Alamos (2005): failure data of the Los Alamos National Laboratory, 1996 to 2005, LA-UR-05-7318.
# Govindan et al., SIGCOMM (2016): "Evolve or Die"; four failures in five last 10 to 100 min.
title: A test lab with crashes, but no pauses or network faults
description: >-
  Typical test conditions: hosts and processes crash occasionally, the network is perfect, and nothing pauses
  or slows down.
faults:
  host-crash:
    fault: down
    on: hosts
    every: {distribution: exponential, mean: 652d}
    repaired-by: crew
    source: "J. Dean, Google I/O (2008): 1,000 failures among 1,800 servers in their first year"
  process-crash:
    fault: kill
    on: redis
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  mysqld-crash:
    fault: kill
    on: mysql
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process, as for Redis"
  mysqlfailover-crash:
    fault: kill
    on: mysqlfailover
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process, as for Redis"
  latent-fault:
    fault: latent
    on: mysql
    every: {distribution: exponential, mean: 365.25d}
    repaired-by: crew
    noticed: at-once
    fix: {distribution: lognormal, median: 44min, log-sd: 1.482}
    source: "assumed: one a year, detected immediately. Repair time: human errors at Los Alamos (2005)"
people:
  crew: 1
  acknowledge: {distribution: lognormal, median: 4min, log-sd: 0.7}
  fix: {distribution: lognormal, median: 75min, log-sd: 1.253}
  restart: {distribution: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {distribution: lognormal, median: 31.6min, log-sd: 0.9}
  source: "Repair time: hardware repairs at Los Alamos (2005). Assumed: the times to acknowledge and to
    restart, and that a manual failover takes as long as a network failure at Google, from Govindan et al.,
    SIGCOMM (2016)"
