# Buys no host; uses the servers' out-of-band power control.
title: A MySQL pair with a virtual IP, fenced and monitored from a third host
hosts: [web1, web2, db1, db2, admin]
mysql:
  billing:
    version: "5.7"
    master: db1
    slaves: [db2]
    gtid-mode: yes
    read-only: yes
    sync-binlog: 1
    innodb-flush-log-at-trx-commit: 1
    rpl-semi-sync-master-enabled: master
    rpl-semi-sync-slave-enabled: yes
mysqlfailover:
  monitor:
    host: admin
    daemon: yes
    force: yes
    interval: 5s
    exec-before: [power-off-old-master]
    exec-after: [make-new-master-writable, move-address]
    fencing: {power-control: out-of-band, on-failure: abort}
address:
  db-vip: {hosts: [db1, db2]}
applications:
  billing-web:
    instances: [web1, web2]
    stores:
      billing: {resolver: address, client: go-sql-driver, write-rate: 10/s, connect-timeout: 2s, read-timeout: 15s, leaves-on-read-only: yes}
