# Buys one host at a third site, for everything that decides a failover, and power control.
title: Warehouse stock, fenced and monitored from a third site
hosts:
  plant: [app1, db1, cache1]
  office: [app2, db2, admin]
  cloud: [witness]
network: {sites: regions, between-sites: 4ms}
mysql:
  stock: {version: "5.7", master: db1, slaves: [db2], read-only: yes, restart: 60s}
mysqlfailover:
  monitor:
    host: witness
    daemon: yes
    force: yes
    interval: 5s
    tcp-syn-retries: 2
    tcp-retries2: 5
    exec-before: [power-off-old-master, deregister-master-db.sh]
    exec-after: [make-new-master-writable, register-master-db.sh]
    fencing: {power-control: out-of-band}
    restart: 100ms
consul: {servers: [db1, db2, witness]}
redis:
  picks: {master: cache1, replicas: [admin], appendonly: yes}
sentinel:
  picks: {processes: [cache1, admin, witness], quorum: 2, down-after-milliseconds: 5s}
applications:
  scanner:
    instances: [app1, app2]
    readiness-check: {interval: 2s}
    stores:
      stock: {resolver: consul, write-rate: 8/s, connect-timeout: 2s, read-timeout: 10s, leaves-on-read-only: yes}
      picks: {resolver: sentinel, write-rate: 15/s, connect-timeout: 1s, read-timeout: 2s}
