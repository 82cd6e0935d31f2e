# Use this in addition to another profile: the downtime of both adds up.
title: Operator mistakes only, from one company's records
description: >-
  Somebody stops the server of a data store by mistake, or closes it off from its clients. Only GitLab has published such
  cases one by one, and there are two of them.
faults:
  stopped-by-hand:
    fault: down
    on: stores
    every: {law: exponential, events: 1, years: 2.6}
    lasts: 10min
    source: "GitLab's incidents, 2018 to 2021: a primary was stopped by hand once in 2.6 years, for 10 min"
  closed-by-hand:
    fault: hang
    on: applications
    together: yes
    every: {law: exponential, events: 1, years: 2.6}
    lasts: 80min
    source: "the same: a change of a firewall closed the port of the database once, for 80 min; no failover helps then, so
      all applications stand still here"
people:
  crew: 1
  acknowledge: {law: lognormal, median: 5min, log-sd: 0.7}
  fix: {law: lognormal, median: 44min, log-sd: 1.45}
  restart: {law: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {law: lognormal, median: 31.6min, log-sd: 0.9}
  source: as in evidence-2026
