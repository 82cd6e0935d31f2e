title: The measured Redis cluster (Redis' defaults, snapshots only, a master writes alone)
hosts:
  a: {site: lan, boot: 10s}
  b: {site: lan, boot: 10s}
  c: {site: lan, boot: 10s}
  w: {site: lan, boot: 10s}
network: {within-site: 50us}
redis:
  shop:
    version: "7.0.15"
    master: a
    replicas: [b, c]
    restart: 100ms
sentinel:
  shop:
    version: "7.0.15"
    processes: {s1: a, s2: b, s3: c}
    quorum: 2
    down-after-milliseconds: 3s
    failover-timeout: 15s
    parallel-syncs: 1
    restart: 100ms
applications:
  writer:
    instances: {writer: w}
    stores:
      shop: {resolver: sentinel, write-rate: 50/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 200ms, leaves-on-read-only: yes}
    restart: null
