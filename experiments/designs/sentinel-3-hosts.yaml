# The measured layout of C1, C6, C7 and C9 (tests/fidelity/data/redis-real). Assumed: a supervisor that
# restarts each program after 30 s.
title: Redis with one Sentinel on each of three hosts
description: >-
  A master, two replicas and three Sentinels on three hosts, as it was set up to be measured. The
  writer runs on the master's host and never looks for another master: people write the new address
  into its settings.
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
network:
  within-site: 50us
redis:
  foo:
    master: a
    replicas: [b, c]
    restart: 30s
sentinel:
  foo:
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 60s
    parallel-syncs: 1
    processes: {s1: a, s2: b, s3: c}
    # The start order of the measured clusters, which sets the phases of their PINGs.
    started-apart: 500ms
    started-ago: 95s
    restart: 30s
applications:
  app:
    instances: {writer: a}
    traffic: internal
    stores:
      foo:
        resolver: fixed
        write-rate: 100/s
        connect-timeout: 1s
        read-timeout: 15s
        retry-interval: 1s
    restart: 30s
