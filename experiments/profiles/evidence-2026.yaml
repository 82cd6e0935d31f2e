# Rates and durations come with their sample sizes; docs/profiles.md lists the records. An entry marked
# "assumed" has no published data, and its range is a judgement.
title: A cloud of today, as often as public records say
description: >-
  Machines and zones fail as often as public records say, and each rate comes with how surely it is known. Where there is
  no record, the value is a guess with a wide range.
faults:
  host-crash:
    fault: down
    on: hosts
    every: {law: exponential, mean: 3650d, low: 406d, high: 86y}
    lasts: {law: lognormal, median: 5min, log-sd: 1}
    source: "GitLab's incidents, 2017 to 2023: 3 in about 20 years of machines on Azure, and 4 in about 350 on Google, where
      not all were found; up again within minutes"
  live-migration:
    fault: hang
    on: hosts
    every: {law: exponential, mean: 30.44d, low: 7.8d, high: 120d}
    lasts: {law: lognormal, median: 50ms, log-sd: 0.77}
    felt-from: 200ms
    source: "assumed: 12 a year; Google says 26, the others nothing. lasts: Ruprecht et al., VEE (2018). felt-from: TCP
      sends again after 200 ms at the least (TCP_RTO_MIN of Linux)"
  migration-stall:
    fault: disk-stall
    on: hosts
    every: {law: exponential, events: 3, years: 37}
    lasts: {law: lognormal, median: 1min, log-sd: 0.7}
    source: "GitLab's incidents, 2021 to 2022: 3 in about 37 years of database hosts on Google"
  pause:
    fault: hang
    on: hosts
    every: {law: exponential, mean: 182.6d, low: 17d, high: 1900d}
    lasts: {law: lognormal, median: 5s, log-sd: 1}
    source: "assumed: 2 a year, 1 in 4 longer than 10 s"
  disk-stall:
    fault: disk-stall
    on: hosts
    every: {law: exponential, mean: 182.6d, low: 17d, high: 1900d}
    lasts: {law: lognormal, median: 5s, log-sd: 1.2}
    source: "assumed: 2 a year"
  volume-outage:
    fault: disk-stall
    on: hosts
    every: {law: exponential, events: 2, years: 75}
    lasts: {law: lognormal, median: 12min, log-sd: 1.2}
    source: "GitLab's incidents, 2018 to 2024: 2 in about 75 years of database hosts on Google"
  cut-off:
    fault: isolate
    on: hosts
    every: {law: exponential, mean: 730.5d, low: 125d, high: 4270d}
    lasts: {law: lognormal, median: 15s, log-sd: 0.7}
    source: "assumed: 0.5 a year; GitLab had 4 in 2.6 years of one primary, in a bad time; lasts: assumed"
  data-store-crash:
    fault: kill
    on: stores
    every: {law: exponential, events: 3, years: 9.1}
    source: "GitLab's incidents, 2018 to 2021: 3 in 9.1 years of primaries, all 3 Redis without memory, none PostgreSQL"
  sentinel-crash:
    fault: kill
    on: sentinels
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  patroni-crash:
    fault: kill
    on: patroni
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  etcd-crash:
    fault: kill
    on: etcd
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  consul-crash:
    fault: kill
    on: consul-agents
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  haproxy-crash:
    fault: kill
    on: haproxy
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  keepalived-crash:
    fault: kill
    on: keepalived
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  vip-manager-crash:
    fault: kill
    on: vip-manager
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  application-crash:
    fault: kill
    on: applications
    every: {law: exponential, mean: 1217d, low: 64d, high: 63y}
    source: "assumed: 0.3 a year, as data stores"
  zone-outage:
    fault: down
    on: sites
    share: 0.24
    every: {law: exponential, events: 27, years: 1046}
    lasts: {law: lognormal, median: 106min, log-sd: 1.26}
    source: "status pages of AWS and Google, 2016 to 2025: 27 failures of power or cooling in 1,046 years of zones; where it
      was told, a quarter of the machines was hit"
  zone-network:
    fault: isolate
    on: sites
    share: 0.4
    every: {law: exponential, events: 35, years: 1046}
    lasts: {law: lognormal, median: 63min, log-sd: 0.94}
    source: "the same: 35 failures of a zone's network; where it was told, 60 % and 20 % of the machines were cut off"
  zone-cut:
    fault: cut
    on: site-paths
    every: {law: exponential, events: 2, years: 462}
    lasts: {law: lognormal, median: 5min, log-sd: 1.6}
    source: "status page of AWS, 2016 to 2022: 2 failures of the path between two zones in 462 years of pairs, of 1 and
      25 min"
people:
  crew: 1
  acknowledge: {law: lognormal, median: 5min, log-sd: 0.7}
  fix: {law: lognormal, median: 44min, log-sd: 1.45}
  restart: {law: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {law: lognormal, median: 31.6min, log-sd: 0.9}
  source: "acknowledge: 7 pages of GitLab; fix: mean 126 min (PagerDuty, 2021), median and spread of Los Alamos (2005);
    assumed: the rest"
