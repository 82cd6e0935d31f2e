# The sources in full:
# J. Dean, Google I/O (2008): "Failure Rates in Google Data Centers", Data Center Knowledge, 30 May 2008.
# Los Alamos (2005): failure data of the Los Alamos National Laboratory, 1996 to 2005, LA-UR-05-7318.
# Govindan et al., SIGCOMM (2016): "Evolve or Die"; four failures in five last 10 to 100 min.
# Turner et al., SIGCOMM (2010): "California Fault Lines", as quoted by P. Bailis and K. Kingsbury, "The
#   Network is Reliable", ACM Queue 12 (2014).
title: A 2015 cloud with a VPN between sites
description: >-
  The environment of the case study. Hosts and processes crash, VMs pause, disks stall, the admin host is
  starved of I/O, replicas drift from their configuration, and reboots overwrite resolv.conf. The link between
  the sites flaps, is rerouted, drops packets and fails.
faults:
  host-crash:
    fault: down
    on: hosts
    every: {distribution: exponential, mean: 652d}
    repaired-by: crew
    source: "J. Dean, Google I/O (2008): 1,000 failures among 1,800 servers in their first year"
  redis-crash:
    fault: kill
    on: redis
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  sentinel-crash:
    fault: kill
    on: sentinels
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process"
  consul-crash:
    fault: kill
    on: consul-agents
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
  consul-template-crash:
    fault: kill
    on: consul-templates
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process, as for Redis"
  dnsmasq-crash:
    fault: kill
    on: dnsmasqs
    every: {distribution: exponential, mean: 365.25d}
    source: "assumed: one crash a year per process, as for Redis"
  pause:
    fault: hang
    on: hosts
    every: {distribution: exponential, mean: 36.525d}
    lasts: {distribution: lognormal, median: 1s, log-sd: 1.2}
    source: "assumed: 10 a year, 1 in 10 longer than 5 s, similar to garbage collection pauses"
  disk-stall:
    fault: disk-stall
    on: hosts
    every: {distribution: exponential, mean: 91.3d}
    lasts: {distribution: lognormal, median: 3s, log-sd: 1.5}
    source: "assumed: 4 a year, with every host's disk under load"
  io-starvation:
    fault: starve
    on: busy-hosts
    every: {distribution: exponential, mean: 30.44d}
    lasts: {distribution: lognormal, median: 30s, log-sd: 1}
    factor: 20
    fsync: 3s
    source: "assumed: 12 a year, about 30 s each; an fsync takes as long as a disk stall"
  latent-fault:
    fault: latent
    on: mysql
    every: {distribution: exponential, mean: 365.25d}
    repaired-by: crew
    fix: {distribution: lognormal, median: 44min, log-sd: 1.482}
    source: "assumed: one a year. Repair time: human errors at Los Alamos (2005)"
  resolv-conf-at-boot:
    fault: resolv-conf
    on: names-hosts
    at-boot: 10%
    lasts: {distribution: lognormal, median: 44min, log-sd: 1.482}
    source: "Reported by the talk's speaker; the probability of 10 % is assumed. Duration: human errors at Los
      Alamos (2005)"
  vpn-flap:
    fault: cut
    on: site-paths
    whole-site: 80%
    every: {distribution: exponential, mean: 30.44d}
    lasts: {distribution: lognormal, median: 45s, log-sd: 0.8}
    source: "assumed: 12 a year, and 45 s to detect the dead peer and restore the tunnel;
      whole-site as in evidence-2026"
  vpn-detour:
    fault: detour
    on: site-paths
    every: {distribution: exponential, mean: 30.44d}
    lasts: {distribution: lognormal, median: 31.6min, log-sd: 0.9}
    delay: 50ms
    p-loss: 5%
    source: "Reported by the talk's speaker, without figures. Assumed: 12 a year, 5 % packet loss, and 50 ms
      each way (fibre three times the length of Japan). Duration: Govindan et al., SIGCOMM (2016)"
  path-outage:
    fault: cut
    on: site-paths
    whole-site: 80%
    every: {distribution: exponential, mean: 91.3d}
    lasts: {distribution: lognormal, median: 2.7min, log-sd: 1.214}
    source: "assumed: 4 a year, in addition to vpn-flap. Duration: software failures in Turner et al., SIGCOMM
      (2010). Whole-site: as in evidence-2026"
  path-loss:
    fault: loss
    on: site-paths
    every: {distribution: exponential, mean: 91.3d}
    lasts: {distribution: lognormal, median: 10min, log-sd: 1}
    p-loss: 10%
    source: "assumed: 4 a year, about 10 min each, with 10 % packet loss. J. Dean, Google I/O (2008), reports
      50 % within a faulty rack"
people:
  crew: 1
  acknowledge: {distribution: lognormal, median: 4min, log-sd: 0.7}
  fix: {distribution: lognormal, median: 75min, log-sd: 1.253}
  restart: {distribution: lognormal, median: 3min, log-sd: 0.7}
  manual-failover: {distribution: lognormal, median: 31.6min, log-sd: 0.9}
  source: "Repair time: hardware repairs at Los Alamos (2005). Assumed: the times to acknowledge and to
    restart, and that a manual failover takes as long as a network failure at Google, from Govindan et al.,
    SIGCOMM (2016)"
