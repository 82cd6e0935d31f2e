# The differences from evidence-2026 for on-premises server rooms. Only surveys and a few measurements
# are public, none of them for single rooms, so the ranges are wide.
title: Own server rooms, with a cable between them
description: >-
  A room loses power or cooling more often than a zone of a cloud, and all its machines with it. No other machine takes
  over for a broken one: somebody has to come.
extends: evidence-2026
faults:
  host-crash:
    fault: down
    on: hosts
    every: {law: exponential, mean: 3650d, low: 406d, high: 86y}
    repaired-by: crew
    source: "assumed: as often as in evidence-2026, which holds the 1,000 failures in the first year of 1,800 servers that
      Google had, J. Dean (2008); but it is people who repair the machine"
  zone-outage:
    fault: down
    on: sites
    every: {law: exponential, mean: 3y, low: 1y, high: 12y}
    lasts: {law: lognormal, mean: 2h, log-sd: 1.2}
    source: "Ponemon Institute, 2013 Study on Data Center Outages, 584 people who run one: all machines off twice in 2 years; its
      Cost of Data Center Outages (2013), 67 of them: for 119 min on average. Uptime Institute, Global Data Center Survey (2022):
      60 % of the operators had an outage in 3 years, 57 % of them by power or cooling, so once in 6 years, and not always of a
      whole room. log-sd: failures of the building at Los Alamos (2005)"
  zone-network:
    fault: isolate
    on: sites
    every: {law: exponential, mean: 15y, low: 5y, high: 50y}
    lasts: {law: lognormal, median: 165min, log-sd: 1}
    source: "assumed: 10 % of the aggregation switches in Microsoft's data centres fail in a year, Gill et al. (2011), and a
      room may have two. lasts: urgent tickets on connections in networks that HP looks after (2012)"
  zone-cut:
    fault: cut
    on: site-paths
    every: {law: exponential, mean: 15y, low: 1y, high: 230y}
    lasts: {law: lognormal, median: 165min, log-sd: 1}
    source: "assumed, as nobody has counted it: more seldom than a path of a WAN, which fails once a year, and more often than
      that between two zones, once in 231 years. lasts: as zone-network"
