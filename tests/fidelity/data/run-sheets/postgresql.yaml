title: The followed PostgreSQL, which nobody manages
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
postgresql:
  shop: {primary: db1, replicas: [db2, db3], restart: null}
applications:
  direct:
    instances: {direct: app1}
    stores: {shop: {resolver: hosts, write-rate: 20/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 50ms}}
    restart: null
operator: null
