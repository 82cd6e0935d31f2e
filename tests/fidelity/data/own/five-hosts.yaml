# The measured layout of M7 and M11: sentinel-3-hosts with two more hosts, and quorum 3.
title: Five hosts, one Sentinel each
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
  d: {site: lan, boot: 30s}
  e: {site: lan, boot: 30s}
network:
  within-site: 50us
redis:
  foo:
    save: ""
    master: a
    replicas: [b, c, d, e]
    restart: null
sentinel:
  foo:
    quorum: 3
    down-after-milliseconds: 5s
    failover-timeout: 60s
    parallel-syncs: 1
    processes: {s1: a, s2: b, s3: c, s4: d, s5: e}
    started-apart: null
    started-ago: 0s
    restart: null
applications:
  app:
    instances: {writer: a}
    traffic: internal
    stores:
      foo:
        resolver: fixed
        write-rate: 20/s
        connect-timeout: 1s
        read-timeout: 15s
        retry-interval: 1s
    restart: null
