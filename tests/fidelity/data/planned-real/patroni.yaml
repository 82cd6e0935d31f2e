title: The measured cluster of Patroni
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  lb1: {site: lan, boot: 30s}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
postgresql:
  shop: {primary: db1, replicas: [db2, db3]}
patroni:
  shop: {version: "3.0.2", postgresql: {use-pg-rewind: yes}, restart: 100ms}
etcd: {members: [db1, db2, db3], restart: 1s}
haproxy:
  front:
    hosts: [lb1]
    retries: 2
    timeout-connect: 4s
    timeout-check: 5s
    timeout-server: 30min
    restart: 100ms
    listen:
      shop: {of: shop, check: httpchk, uri: /primary, inter: 3s, fall: 3, rise: 2, on-marked-down: shutdown-sessions}
applications:
  direct:
    instances: {direct: app1}
    stores: {shop: {resolver: hosts, write-rate: 20/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 50ms}}
    restart: null
  proxy:
    instances: {proxy: app1}
    stores: {shop: {resolver: fixed, haproxy: shop, write-rate: 20/s, connect-timeout: 10s, read-timeout: 924600ms, retry-interval: 50ms, leaves-on-read-only: yes}}
    restart: null
  pool:
    instances: {pool: app1}
    stores: {shop: {resolver: fixed, haproxy: shop, write-rate: 20/s, connect-timeout: 10s, read-timeout: 924600ms, retry-interval: 50ms}}
    restart: null
