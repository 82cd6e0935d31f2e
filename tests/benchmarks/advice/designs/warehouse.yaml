title: Warehouse stock in MySQL, with pick lists in Redis
hosts:
  plant: [app1, db1, cache1]
  office: [app2, db2, admin]
network: {sites: regions, between-sites: 4ms}
mysql:
  stock: {version: "5.7", master: db1, slaves: [db2]}
mysqlfailover:
  monitor: {host: admin, daemon: yes, interval: 10s}
consul: {servers: [db1, db2, admin]}
redis:
  picks: {master: cache1, replicas: [admin], appendonly: yes}
sentinel:
  picks: {processes: [app1, cache1, admin], quorum: 2, down-after-milliseconds: 20s}
applications:
  scanner:
    instances: [app1, app2]
    stores:
      stock: {resolver: consul, write-rate: 8/s, connect-timeout: 5s, read-timeout: 30s}
      picks: {resolver: sentinel, write-rate: 15/s}
