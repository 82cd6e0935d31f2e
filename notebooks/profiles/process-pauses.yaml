title: The API servers crash, and pause as in a long garbage collection
description: A health check cannot tell a pause that is about to end from a hang.
extends: ./on-call.yaml
faults:
  crash:
    fault: kill
    on: [api1@api01, api2@api02, api3@api03]
    mtbf: 1217d
    source: "assumed, as in evidence-2026"
  pause:
    fault: hang
    on: [api1@api01, api2@api02, api3@api03]
    mtbf: 7d
    mttr: {distribution: lognormal, median: 1s, log-sd: 1.2}
    source: "assumed: one a week; 1 in 10 is longer than 5 s"
