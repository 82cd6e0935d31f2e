title: Our rates
extends: evidence-2026
faults:
  host-crash:
    mtbf: 2y
    mttr: 25min
    source: assumed
  zone-cut:
    mtbf: 3y
    mttr: 5min
    source: assumed
people:
  acknowledge: 8min
  manual-failover: 20min
