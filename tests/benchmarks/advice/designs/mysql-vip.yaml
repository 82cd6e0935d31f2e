title: A MySQL pair with a virtual IP, monitored from the master's host
hosts: [web1, web2, db1, db2, admin]
mysql:
  billing: {version: "5.7", master: db1, slaves: [db2], gtid-mode: yes, read-only: no, sync-binlog: 0, innodb-flush-log-at-trx-commit: 2}
mysqlfailover:
  monitor: {host: db1, daemon: yes, interval: 30s, exec-after: [move-address]}
address:
  db-vip: {hosts: [db1, db2]}
applications:
  billing-web:
    instances: [web1, web2]
    stores:
      billing: {resolver: address, client: go-sql-driver, write-rate: 10/s}
