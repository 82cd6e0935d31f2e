# Use this in addition to another profile: the downtime of both adds up.
title: Operator mistakes only, from one company's records
description: >-
  An operator accidentally stops a data store server, or blocks its clients. The rates rest on two incidents
  at GitLab, the only company found to publish such incidents individually.
faults:
  stopped-by-hand:
    fault: down
    on: stores
    every: {distribution: exponential, events: 1, years: 2.6}
    lasts: 10min
    source: "GitLab's incidents, 2018 to 2021: an operator stopped a primary once in 2.6 years, for 10 min"
  closed-by-hand:
    fault: hang
    on: applications
    together: yes
    every: {distribution: exponential, events: 1, years: 2.6}
    lasts: 80min
    source: "The same records as for stopped-by-hand: a firewall change blocked the database port once, for 80
      min. A failover cannot help, so this is modelled as a hang of all applications"
people:
  crew: 1
  acknowledge: {distribution: lognormal, median: 5min, log-sd: 0.7}
  fix: {distribution: lognormal, median: 44min, log-sd: 1.45}
  restart: {distribution: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {distribution: lognormal, median: 31.6min, log-sd: 0.9}
  source: "The same times as in evidence-2026"
