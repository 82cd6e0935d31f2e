title: Frequent faults with light tails
description: A profile under which a few hundred whole years give a precise reference.
extends: cloud-2026
faults:
  live-migration:
    fault: hang
    on: hosts
    every: {law: exponential, mean: 1000y}
    lasts: 50ms
    source: harmless, and most of the work of a simulated year
  zone-outage:
    fault: down
    on: sites
    every: {law: exponential, mean: 3y}
    lasts: {law: lognormal, median: 10min, log-sd: 0.5}
    source: raised, so that whole years contain enough of them
