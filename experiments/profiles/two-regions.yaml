# The differences from evidence-2026 for sites in separate regions, connected by a WAN.
title: Sites in several regions, with a WAN between them
description: >-
  Each site is one zone of another region. The path between two regions fails far more often than that between two zones
  of one.
extends: evidence-2026
faults:
  region-outage:
    fault: down
    on: sites
    every: {law: exponential, events: 1, years: 342}
    lasts: 1d
    source: "status pages of AWS and Google, 2016 to 2025: 1 in 342 years of regions, Google's in Paris (2023), for about a day"
  zone-cut:
    fault: cut
    on: site-paths
    every: {law: exponential, mean: 4y, low: 120d, high: 48y}
    lasts: {law: lognormal, median: 20min, log-sd: 1.6}
    source: "two counts, and a wide range as your WAN is neither. Status page of AWS, 2016 to 2022: a region was partly cut off
      from others 4 times in 125 years of regions, for 8 to 39 min; so a pair once in 16 years. Turner et al., SIGCOMM (2010),
      as quoted by P. Bailis and K. Kingsbury: 508 partitions in 5 years of a network with 200 routers; so a pair once a year,
      half of them shorter than 3 min by software, than 32 min by hardware. Nobody has counted how often a VPN flaps"
