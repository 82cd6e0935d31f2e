# The differences from evidence-2026 for on-premises server rooms. Only surveys and a few measurements
# are public, none of them for single rooms, so the ranges are wide.
title: On-premises server rooms with a direct link
description: >-
  A server room loses power or cooling more often than a cloud zone, and all its hosts then fail. A broken
  host is not replaced automatically; an operator must repair it.
extends: evidence-2026
faults:
  host-crash:
    fault: down
    on: hosts
    every: {distribution: exponential, mean: 3650d, low: 406d, high: 86y}
    repaired-by: crew
    source: "assumed: the rate of evidence-2026, but with repair by an operator. Its range includes Google's
      1,000 failures among 1,800 servers in their first year, from J. Dean (2008)"
  zone-outage:
    fault: down
    on: sites
    every: {distribution: exponential, mean: 3y, low: 1y, high: 12y}
    lasts: {distribution: lognormal, mean: 2h, log-sd: 1.2}
    source: "Ponemon Institute, 2013 Study on Data Center Outages (584 respondents): two complete outages in 2
      years. Its Cost of Data Center Outages (2013), on 67 data centres: a mean duration of 119 min. Uptime
      Institute, Global Data Center Survey (2022): 60 % of operators had an outage in 3 years, 57 % of them
      caused by power or cooling; that is once in 6 years, including partial outages. Spread of the duration:
      facility failures at Los Alamos (2005)"
  zone-network:
    fault: isolate
    on: sites
    every: {distribution: exponential, mean: 15y, low: 5y, high: 50y}
    lasts: {distribution: lognormal, median: 165min, log-sd: 1}
    source: "assumed from Gill et al. (2011): 10 % of the aggregation switches in Microsoft's data centres
      fail each year, and a room may have two. Duration: urgent connectivity tickets in networks managed by HP
      (2012)"
  zone-cut:
    fault: cut
    on: site-paths
    whole-site: 80%
    every: {distribution: exponential, mean: 15y, low: 1y, high: 230y}
    lasts: {distribution: lognormal, median: 165min, log-sd: 1}
    source: "assumed, for lack of published data: between the rate of a WAN link (once a year) and that of a
      link between cloud zones (once in 231 years). Duration: as for zone-network. Whole-site:
      as in evidence-2026"
