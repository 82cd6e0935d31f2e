title: Crashes, freezes and partitions with light tails
description: A few thousand whole years under this profile give a precise reference.
extends: ./slow-repairs.yaml
faults:
  crash: {fault: down, on: hosts, mtbf: 3y, mttr: {distribution: lognormal, median: 15min, log-sd: 0.7}}
