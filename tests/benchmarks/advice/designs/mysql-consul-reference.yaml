# Buys one host in a third zone, for the monitor and a Consul server; fences through the cloud API.
title: MySQL in two zones, fenced and monitored from a third
hosts: {zone-a: [web1, db1], zone-b: [web2, db2, admin], zone-c: [witness]}
network: {sites: zones, between-sites: 1ms}
mysql:
  crm:
    version: "5.7"
    master: db1
    slaves: [db2]
    gtid-mode: yes
    read-only: yes
    rpl-semi-sync-master-enabled: master
    rpl-semi-sync-slave-enabled: yes
mysqlfailover:
  monitor:
    host: witness
    daemon: yes
    force: yes
    interval: 5s
    tcp-syn-retries: 3
    tcp-retries2: 5
    exec-before: [power-off-old-master, deregister-master-db.sh]
    exec-after: [make-new-master-writable, register-master-db.sh]
    fencing: {power-control: out-of-band, on-failure: abort}
    restart: 100ms
consul: {servers: [db1, db2, witness]}
applications:
  crm-web:
    instances: [web1, web2]
    stores:
      crm: {resolver: consul-template, write-rate: 15/s, connect-timeout: 2s, read-timeout: 15s, retry-interval: 1s, leaves-on-read-only: yes}
