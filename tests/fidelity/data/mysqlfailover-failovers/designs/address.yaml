title: A master, one replica and mysqlfailover on one network, with a virtual IP
# Lag and recovery are those of a nearly idle server.
hosts:
  db1: {site: lan, boot: 2min}
  db2: {site: lan, boot: 2min}
  mon: {site: lan, boot: 2min}
  web1: {site: lan, boot: 2min}
  web2: {site: lan, boot: 2min}
mysql:
  db:
    version: "5.7"
    gtid-mode: yes
    master: db1
    slaves: [db2]
    io-thread-lag: 2ms
    sql-thread-lag: 2ms
    crash-recovery: 1s
    restart: null
mysqlfailover:
  monitor:
    of: db
    host: mon
    version: "1.6.5"
    daemon: nodetach
    restart: null
    master: db1
    slaves: [db2]
address:
  vip: {hosts: [db1, db2]}
applications:
  one:
    instances: {c1: web1}
    stores:
      db: {resolver: address, write-rate: 2/s, connect-timeout: 5s, read-timeout: 5s, retry-interval: 1s}
  two:
    instances: {c2: web2}
    stores:
      db: {resolver: address, write-rate: 2/s, connect-timeout: 5s, read-timeout: 5s, retry-interval: 1s}
