title: A shop, its session store, its database and the API that it calls
hosts:
  web01: {site: east, boot: 2min, address: 192.0.2.11/24}
  web02: {site: west, boot: 2min, address: 192.0.2.12/24}
  api01: {site: east, boot: 2min, address: 192.0.2.21/24}
  api02: {site: west, boot: 2min, address: 192.0.2.22/24}
  db01: {site: east, boot: 2min, address: 192.0.2.111/24}
  db02: {site: west, boot: 2min, address: 192.0.2.112/24}
  ops01: {site: west, boot: 2min, busy: yes}
  ops02: {site: east, boot: 2min}
  ops03: {site: west, boot: 2min}
network: {within-site: 0.25ms, between-sites: 5ms, tcp-syn-linear-timeouts: 0}
redis:
  sessions: {version: "2015", master: web01, replicas: [web02], restart: 30s}
sentinel:
  sessions:
    version: "2015"
    quorum: 2
    down-after-milliseconds: 5s
    processes: {s1: web01, s2: web02, s3: web02}
    restart: 30s
redis-cluster:
  carts: {shards: [[web01, web02], [api01, api02], [db01, db02]], cluster-node-timeout: 5s, restart: 100ms}
mysql:
  shop-db:
    gtid-mode: yes
    master: db01
    slaves: [db02]
    restart: 1s
    published: {master-name: shop-db-master, slave-name: shop-db-slave}
  reviews: {version: "8.4", source: ops02, replicas: [ops03], gtid-mode: yes, read-only: yes, restart: 100ms}
orchestrator:
  reviews: {hosts: [ops01], promotion-rules: {ops03: prefer}, restart: 100ms}
mysqlfailover:
  monitor:
    of: shop-db
    host: ops01
    daemon: yes
    master: db01
    slaves: [db02]
    exec-before: deregister-master-db.sh
    exec-after: register-master-db.sh
group-replication:
  stock: {members: [web01, api01, ops01], member-weights: {web01: 80}, restart: 100ms}
galera:
  invoices: {members: [web02, api02], garbd: [ops01], weights: {web02: 2}, restart: 100ms}
postgresql:
  orders: {primary: api01, replicas: [api02, ops01]}
  ledger: {primary: web01, replicas: [web02]}
cloudnative-pg:
  ledger: {operator: [ops01], restart: 1s}
patroni:
  orders: {postgresql: {use-pg-rewind: yes}, restart: 100ms}
etcd: {members: [api01, api02, ops01], restart: 1s}
kubernetes: {control-plane: [api01, api02, ops01], restart: 1s}
consul:
  servers: [api01, api02, ops01]
  restart: 30s
  external-nodes: {shop-db-master: db01, shop-db-slave: db02}
  services:
    sessions:
      of: sessions
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
    api:
      of: api
      http-check: {name: api-http, interval: 10s, timeout: 5s, latency: 20ms}
mysql-router:
  stock: {hosts: [web01, web02], restart: 1s}
proxysql:
  invoices: {hosts: [api01], restart: 1s}
names:
  consul-template: {restart: 30s}
  dnsmasq: {init: rhel, restart: 30s}
hosts-file:
  entries: {jobs: [ops01]}
applications:
  shop:
    instances: {shop1: web01, shop2: web02}
    readiness-check: {fail-open: yes}
    stores:
      sessions:
        resolver: system
        write-rate: 50/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
        buffer: {size: 500, timeout: 30s}
      shop-db:
        resolver: system
        lookup: shop-db-master
        write-rate: 20/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
    calls:
      api: {resolver: system, request-rate: 40/s}
    restart: 30s
  api:
    instances: {api1: api01, api2: api02}
    traffic: internal
    stores:
      orders:
        resolver: hosts
        write-rate: 10/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
      carts: {resolver: cluster, write-rate: 30/s, client: redis-py}
    capacity: 100/s
    restart: 30s
  jobs:
    instances: {jobs1: ops01}
    stores:
      shop-db:
        resolver: fixed
        haproxy: shop-db-writes
        write-rate: 5/s
        connect-timeout: 5s
        read-timeout: 30s
        retry-interval: 5s
    restart: 30s
operator:
  alert-after: 2min
  move-sentinels: {after: 30min, reset: yes}
  restore-redundancy: {after: 2h}
  swaps: {every: 30d, stores: [sessions], takes: 30s, p-goes-wrong: 2%}
haproxy:
  ops:
    hosts: [ops01]
    timeout-connect: 4s
    timeout-server: 1min
    restart: 1s
    listen:
      shop-db-writes:
        of: shop-db
        check: httpchk
        uri: /master
        on-marked-down: shutdown-sessions
vip-manager:
  orders-address: {hosts: [api01, api02, ops01], trigger-key: /service/orders/leader, restart: 100ms}
keepalived:
  shop-address:
    priority: {web01: 101, web02: 100}
    nopreempt: yes
    restart: 1s
endpoint:
  orders: {provider: kubernetes}
address:
  jobs-address: {hosts: [web01, web02]}
constraints: {new-hosts: 1, new-sites: 0, keep: [network]}
priorities: {lost-writes: 100}
