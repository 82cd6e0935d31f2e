title: The followed pair of HAProxies with one address, before Redis with Sentinel
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  lb1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  lb2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
redis:
  shop: {version: "7.0.15", master: db1, replicas: [db2, db3], restart: 100ms}
sentinel:
  shop: {version: "7.0.15", quorum: 2, down-after-milliseconds: 5s, processes: {s1: db1, s2: db2, s3: db3}, restart: 100ms}
haproxy:
  front:
    hosts: [lb1, lb2]
    retries: 2
    timeout-connect: 4s
    timeout-server: 30min
    restart: 100ms
    listen:
      shop: {of: shop, check: tcp-check, expect: "role:master", inter: 1s, fall: 3, rise: 2, on-marked-down: shutdown-sessions}
keepalived:
  vip: {priority: {lb1: 101, lb2: 100}, advert-int: 1s, restart: 100ms}
applications:
  proxy:
    instances: {proxy: app1}
    stores: {shop: {resolver: keepalived, haproxy: shop, write-rate: 20/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 50ms}}
    restart: null
