# The sources in full:
# J. Dean, Google I/O (2008): "Failure Rates in Google Data Centers", Data Center Knowledge, 30 May 2008.
# Ruprecht et al., VEE (2018): "VM Live Migration At Scale".
# Amazon (2012): messages about a zone of US East without power, AWS status page, 15 June 2012: power was
#   lost at 20:57, and most instances were back by 22:50.
title: Cloud availability zones, with mostly assumed rates
description: >-
  Crashed hosts restart automatically on other hardware. VMs are live-migrated, disks stall and processes
  crash. Occasionally a zone loses power, or its link to another zone.
faults:
  host-crash:
    fault: down
    on: hosts
    every: {distribution: exponential, mean: 652d}
    lasts: {distribution: lognormal, median: 5min, log-sd: 0.7}
    source: "J. Dean, Google I/O (2008): 1,000 failures among 1,800 servers in their first year. Assumed: 5
      min to restart on other hardware"
  live-migration:
    fault: hang
    on: hosts
    every: {distribution: exponential, mean: 30.44d}
    lasts: {distribution: lognormal, median: 50ms, log-sd: 0.77}
    source: "assumed: 12 a year. Duration: median 50 ms, 99 % within 300 ms, from Ruprecht et al., VEE (2018)"
  pause:
    fault: hang
    on: hosts
    every: {distribution: exponential, mean: 182.6d}
    lasts: {distribution: lognormal, median: 5s, log-sd: 1}
    source: "assumed: 2 a year, 1 in 4 longer than 10 s"
  disk-stall:
    fault: disk-stall
    on: hosts
    every: {distribution: exponential, mean: 182.6d}
    lasts: {distribution: lognormal, median: 5s, log-sd: 1.2}
    source: "assumed: 2 a year"
  data-store-crash:
    fault: kill
    on: stores
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  sentinel-crash:
    fault: kill
    on: sentinels
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  patroni-crash:
    fault: kill
    on: patroni
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  etcd-crash:
    fault: kill
    on: etcd
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  consul-crash:
    fault: kill
    on: consul-agents
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  haproxy-crash:
    fault: kill
    on: haproxy
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  keepalived-crash:
    fault: kill
    on: keepalived
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  vip-manager-crash:
    fault: kill
    on: vip-manager
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  proxysql-crash:
    fault: kill
    on: proxysql
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  mysql-router-crash:
    fault: kill
    on: mysql-router
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  orchestrator-crash:
    fault: kill
    on: orchestrator
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  mysqlfailover-crash:
    fault: kill
    on: mysqlfailover
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  consul-template-crash:
    fault: kill
    on: consul-templates
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  dnsmasq-crash:
    fault: kill
    on: dnsmasqs
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  garbd-crash:
    fault: kill
    on: garbd
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  cnpg-operator-crash:
    fault: kill
    on: cnpg-operator
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  script-crash:
    fault: kill
    on: scripts
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  application-crash:
    fault: kill
    on: applications
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  zone-outage:
    fault: down
    on: sites
    every: {distribution: exponential, mean: 7305d}
    lasts: {distribution: lognormal, median: 113min, log-sd: 0.7}
    source: "assumed: once in 20 years per zone. Duration: a power outage at Amazon (2012)"
  zone-cut:
    fault: cut
    on: site-paths
    whole-site: 80%
    every: {distribution: exponential, mean: 365.25d}
    lasts: {distribution: lognormal, median: 1min, log-sd: 1.2}
    source: "assumed: one a year per pair of zones, 1 in 10 longer than 5 min;
      whole-site as in evidence-2026"
people:
  crew: 1
  acknowledge: {distribution: lognormal, median: 4min, log-sd: 0.7}
  fix: {distribution: lognormal, median: 44min, log-sd: 1}
  restart: {distribution: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {distribution: lognormal, median: 31.6min, log-sd: 0.9}
  source: "assumed; the manual failover time is that of cloud-2015"
