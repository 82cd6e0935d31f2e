title: The followed MySQL 8.4, behind an address that no script moves
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
mysql:
  shop: {version: "8.4", gtid-mode: yes, read-only: replicas, master: db1, slaves: [db2, db3], restart: 100ms}
keepalived:
  vip: {priority: {db1: 102, db2: 101, db3: 100}, restart: 100ms}
applications:
  direct:
    instances: {direct: app1}
    stores: {shop: {resolver: keepalived, write-rate: 20/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 50ms}}
    restart: null
operator: null
