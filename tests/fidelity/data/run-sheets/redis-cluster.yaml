title: The followed Redis Cluster, three masters and three replicas on three hosts
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  app1: {site: lan, boot: 30s}
network: {within-site: 50us}
redis-cluster:
  cache: {shards: [[db1, db2], [db2, db3], [db3, db1]], cluster-node-timeout: 5s, appendonly: yes, restart: 100ms}
applications:
  web:
    instances: {web: app1}
    stores: {cache: {resolver: cluster, write-rate: 60/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 50ms}}
    restart: null
