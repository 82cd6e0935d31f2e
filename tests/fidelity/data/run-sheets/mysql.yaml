title: The followed MySQL 8.4, which nobody manages
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
mysql:
  shop: {version: "8.4", gtid-mode: yes, master: db1, slaves: [db2, db3], restart: 100ms}
applications:
  direct:
    instances: {direct: app1}
    stores: {shop: {resolver: hosts, write-rate: 20/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 50ms}}
    restart: null
operator: null
