# The differences from own-rooms for a site that is connected by an ordinary Internet line.
title: An office or a branch, on an ordinary line
description: >-
  Offices whose servers stand in a room of their own, and reach the other sites by a business line without a second one.
extends: own-rooms
faults:
  zone-cut:
    fault: cut
    on: site-paths
    every: {law: exponential, mean: 182.6d, low: 91d, high: 1y}
    lasts: {law: lognormal, mean: 8h, log-sd: 1.2}
    source: "reports of Beaming, an Internet provider, on 500 companies in Britain each, asked by Opinium: 2 major failures of the
      line in 2017 and in 2018, twice as many in 2016; 16 h a year in all (2018). Assumed: log-sd; short failures at night were
      hardly noticed"
