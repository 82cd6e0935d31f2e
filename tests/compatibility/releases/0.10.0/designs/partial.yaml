title: Changes a rate and a duration, and inherits the rest
extends: ../../0.7.0/designs/two-faults.yaml
faults:
  crash: {mtbf: 1500d}
  link-down: {mttr: 1min}
