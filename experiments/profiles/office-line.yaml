# The differences from own-rooms for a site that is connected by an ordinary Internet line.
title: Offices with an ordinary internet connection
description: >-
  Each office has its own server room, and reaches the other sites over a single business line.
extends: own-rooms
faults:
  zone-cut:
    fault: cut
    on: site-paths
    whole-site: 100%
    every: {distribution: exponential, mean: 91.3d, low: 45.7d, high: 182.6d}
    lasts: {distribution: lognormal, mean: 8h, log-sd: 1.2}
    source: "Opinium surveys for the internet provider Beaming, each of 500 British companies: 2 major line
      failures a year in 2017 and 2018, twice as many in 2016, and 16 h of outage a year in total (2018).
      Short failures at night are probably undercounted. Assumed: the spread of the duration. A site
      has one line, so each failure cuts it off from all others. The link between two sites depends on
      both their lines, and so fails 4 times a year"
