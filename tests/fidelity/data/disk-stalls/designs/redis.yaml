title: Three hosts, each with Redis and a Sentinel on one disk
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
  k: {site: lan, boot: 30s}
network:
  within-site: 50us
redis:
  db: {master: a, replicas: [b, c], restart: null}
sentinel:
  db:
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 60s
    processes: {s1: a, s2: b, s3: c}
    restart: null
applications:
  app:
    instances: {writer: k}
    stores:
      db: {resolver: sentinel, write-rate: 10/s, connect-timeout: 2s, read-timeout: 2s, retry-interval: 500ms}
    restart: null
