title: A compressed year
description: Raised rates and short repairs, for about 25 faults in 13 minutes.
faults:
  host-crash:
    fault: down
    on: [redis1, redis2, c1, c2, c3]
    source: chosen
    every: {law: exponential, mean: 600s}
    lasts: {law: lognormal, median: 25s, log-sd: 0.5}
  redis-outage:
    fault: restart
    on: stores
    source: chosen
    every: {law: exponential, mean: 400s}
    lasts: {law: lognormal, median: 15s, log-sd: 0.5}
  redis-hang:
    fault: hang
    on: stores
    source: chosen
    every: {law: exponential, mean: 700s}
    lasts: {law: lognormal, median: 10s, log-sd: 0.5}
  cut-off:
    fault: isolate
    on: [redis1, redis2, c1, c2, c3]
    source: chosen
    every: {law: exponential, mean: 1300s}
    lasts: {law: lognormal, median: 15s, log-sd: 0.5}
  site-cut:
    fault: cut
    on: site-paths
    source: chosen
    every: {law: exponential, mean: 250s}
    lasts: {law: lognormal, median: 25s, log-sd: 0.5}
  consul-crash:
    fault: kill
    on: consul-agents
    source: chosen
    every: {law: exponential, mean: 1300s}
  sentinel-crash:
    fault: kill
    on: sentinels
    source: chosen
    every: {law: exponential, mean: 1200s}
