# Rates and durations come with their sample sizes; docs/profiles.md lists the records. An entry marked
# "assumed" has no published data, and its range is a judgement. Each entry has its status in provenance.toml.
title: Cloud availability zones, with rates from public records
description: >-
  Failure rates of hosts and zones come from public incident records, each with its uncertainty. A rate
  without such records is a guess with a wide range.
faults:
  host-crash:
    fault: down
    on: hosts
    every: {distribution: exponential, mean: 3650d, low: 406d, high: 86y}
    lasts: {distribution: lognormal, median: 5min, log-sd: 1}
    source: "GitLab's incidents, 2017 to 2023: 3 crashes in about 20 host-years on Azure, and 4 in about 350
      on Google (an incomplete count). The hosts recovered within minutes"
  live-migration:
    fault: hang
    on: hosts
    every: {distribution: exponential, mean: 30.44d, low: 7.8d, high: 120d}
    lasts: {distribution: lognormal, median: 50ms, log-sd: 0.77}
    felt-from: 200ms
    source: "assumed: 12 a year; Google states 26, and other providers give no figure. Duration: Ruprecht et
      al., VEE (2018). Pauses under 200 ms are not simulated, as that is the minimum TCP retransmission
      timeout (TCP_RTO_MIN in Linux)"
  migration-stall:
    fault: disk-stall
    on: hosts
    every: {distribution: exponential, events: 3, years: 37}
    lasts: {distribution: lognormal, median: 1min, log-sd: 0.7}
    source: "GitLab's incidents, 2021 to 2022: 3 stalls in about 37 database host-years on Google"
  pause:
    fault: hang
    on: hosts
    every: {distribution: exponential, mean: 182.6d, low: 17d, high: 1900d}
    lasts: {distribution: lognormal, median: 5s, log-sd: 1}
    source: "assumed: 2 a year, 1 in 4 longer than 10 s"
  disk-stall:
    fault: disk-stall
    on: hosts
    every: {distribution: exponential, mean: 182.6d, low: 17d, high: 1900d}
    lasts: {distribution: lognormal, median: 5s, log-sd: 1.2}
    source: "assumed: 2 a year"
  volume-outage:
    fault: disk-stall
    on: hosts
    every: {distribution: exponential, events: 2, years: 75}
    lasts: {distribution: lognormal, median: 12min, log-sd: 1.2}
    source: "GitLab's incidents, 2018 to 2024: 2 outages in about 75 database host-years on Google"
  cut-off:
    fault: isolate
    on: hosts
    every: {distribution: exponential, mean: 730.5d, low: 125d, high: 4270d}
    lasts: {distribution: lognormal, median: 15s, log-sd: 0.7}
    source: "assumed: 0.5 a year, and the duration. One GitLab primary had 4 in 2.6 years, during an unstable
      period"
  data-store-crash:
    fault: kill
    on: stores
    every: {distribution: exponential, events: 3, years: 9.1}
    source: "GitLab's incidents, 2018 to 2021: 3 crashes in 9.1 primary-years. In all 3, Redis ran out of
      memory; none involved PostgreSQL"
  sentinel-crash:
    fault: kill
    on: sentinels
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  patroni-crash:
    fault: kill
    on: patroni
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  etcd-crash:
    fault: kill
    on: etcd
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  consul-crash:
    fault: kill
    on: consul-agents
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  haproxy-crash:
    fault: kill
    on: haproxy
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  keepalived-crash:
    fault: kill
    on: keepalived
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  vip-manager-crash:
    fault: kill
    on: vip-manager
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  proxysql-crash:
    fault: kill
    on: proxysql
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  mysql-router-crash:
    fault: kill
    on: mysql-router
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  orchestrator-crash:
    fault: kill
    on: orchestrator
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  mysqlfailover-crash:
    fault: kill
    on: mysqlfailover
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  consul-template-crash:
    fault: kill
    on: consul-templates
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  dnsmasq-crash:
    fault: kill
    on: dnsmasqs
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  garbd-crash:
    fault: kill
    on: garbd
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  cnpg-operator-crash:
    fault: kill
    on: cnpg-operator
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  script-crash:
    fault: kill
    on: scripts
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  application-crash:
    fault: kill
    on: applications
    every: {distribution: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 crashes a year, as for data stores"
  zone-outage:
    fault: down
    on: sites
    share: 0.24
    every: {distribution: exponential, events: 27, years: 1046}
    lasts: {distribution: lognormal, median: 106min, log-sd: 1.26}
    source: "AWS and Google status pages, 2016 to 2025: 27 power or cooling failures in 1,046 zone-years.
      Where the extent was reported, a quarter of the hosts were affected"
  zone-network:
    fault: isolate
    on: sites
    share: 0.4
    every: {distribution: exponential, events: 35, years: 1046}
    lasts: {distribution: lognormal, median: 63min, log-sd: 0.94}
    source: "The same status pages as for zone-outage: 35 zone network failures. Where the extent was
      reported, 60 % and 20 % of the hosts were unreachable"
  zone-cut:
    fault: cut
    on: site-paths
    whole-site: 80%
    every: {distribution: exponential, events: 2, years: 462}
    lasts: {distribution: lognormal, median: 5min, log-sd: 1.6}
    source: "AWS status page, 2016 to 2022: 2 failures of a link between zones in 462 pair-years, lasting 1
      and 25 min. Assumed: whole-site. With three sites, 80 % of the rate makes two failures in three cut a
      site off. Alquraan et al., OSDI (2018), traced 69 % of 136 failures of distributed systems to complete
      partitions, but counted bug reports, not faults of networks"
people:
  crew: 1
  acknowledge: {distribution: lognormal, median: 5min, log-sd: 0.7}
  fix: {distribution: lognormal, median: 44min, log-sd: 1.45}
  restart: {distribution: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {distribution: lognormal, median: 31.6min, log-sd: 0.9}
  source: "Time to acknowledge: 7 on-call pages at GitLab. Repair time: a mean of 126 min (PagerDuty, 2021),
    with the median and spread from Los Alamos (2005). The other times are assumed"
