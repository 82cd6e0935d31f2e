title: Two regions, with a Weibull distribution for host crashes
extends: two-regions
faults:
  host-crash:
    fault: down
    on: hosts
    mtbf: {distribution: weibull, shape: 1, mean: 10y}
    mttr: {distribution: lognormal, median: 5min, log-sd: 1}
    source: "the mean and the repair time of evidence-2026; the shape is varied"
