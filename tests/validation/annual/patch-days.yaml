title: Hosts that wear out, and a rolling reboot twice a year
extends: ./slow-repairs.yaml
faults:
  crash: {fault: down, on: hosts, mtbf: {distribution: weibull, mean: 3y, shape: 2}, mttr: 40min}
planned:
  patch-day: {every: 180d, at: 3h, care: no}
