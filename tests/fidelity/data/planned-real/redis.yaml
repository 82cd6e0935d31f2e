title: The measured cluster of Redis with Sentinel
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  lb1: {site: lan, boot: 30s}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
redis:
  shop: {version: "7.0.15", master: db1, replicas: [db2, db3], restart: 100ms}
sentinel:
  shop: {version: "7.0.15", quorum: 2, down-after-milliseconds: 5s, failover-timeout: 180s, parallel-syncs: 1, processes: {s1: db1, s2: db2, s3: db3}, restart: 100ms}
haproxy:
  front:
    hosts: [lb1]
    retries: 2
    timeout-connect: 4s
    timeout-server: 30min
    restart: 100ms
    listen:
      shop: {of: shop, check: tcp-check, expect: "role:master", inter: 1s, fall: 3, rise: 2, on-marked-down: shutdown-sessions}
applications:
  direct:
    instances: {direct: app1}
    stores: {shop: {resolver: sentinel, write-rate: 20/s, connect-timeout: 5s, read-timeout: 1s, retry-interval: 50ms, leaves-on-read-only: yes}}
    restart: null
  proxy:
    instances: {proxy: app1}
    stores: {shop: {resolver: fixed, haproxy: shop, write-rate: 20/s, connect-timeout: 924600ms, read-timeout: 924600ms, retry-interval: 50ms, leaves-on-read-only: yes}}
    restart: null
  pool:
    instances: {pool: app1}
    stores: {shop: {resolver: fixed, haproxy: shop, write-rate: 20/s, connect-timeout: 924600ms, read-timeout: 924600ms, retry-interval: 50ms}}
    restart: null
