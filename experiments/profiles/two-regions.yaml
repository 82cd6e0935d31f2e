# The differences from evidence-2026 for sites in separate regions, connected by a WAN.
title: Separate regions connected by a WAN
description: >-
  Each site is one zone in a different region. A link between regions fails far more often than a link between
  the zones of one region.
extends: evidence-2026
faults:
  region-outage:
    fault: down
    on: sites
    every: {distribution: exponential, events: 1, years: 342}
    lasts: 1d
    source: "AWS and Google status pages, 2016 to 2025: 1 outage in 342 region-years, at Google in Paris
      (2023), lasting about a day"
  zone-cut:
    fault: cut
    on: site-paths
    whole-site: 80%
    every: {distribution: exponential, mean: 4y, low: 120d, high: 48y}
    lasts: {distribution: lognormal, median: 20min, log-sd: 1.6}
    source: "Two data sets; the range is wide because your WAN may differ from both. AWS status page, 2016 to
      2022: a region was partly cut off 4 times in 125 region-years, for 8 to 39 min, which is once in 16
      years per pair. Turner et al., SIGCOMM (2010), as quoted by P. Bailis and K. Kingsbury: 508 partitions
      in 5 years in a network of 200 routers, which is once a year per pair; the median duration was 3 min for
      software failures and 32 min for hardware failures. No data was found on VPN flaps.
      Assumed: whole-site, as in evidence-2026"
