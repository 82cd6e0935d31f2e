title: orchestrator
hosts: [db1, db2, db3, orc, app1]
mysql: {shop: {source: db1, replicas: [db2, db3], version: "8.0", read-only: yes}}
orchestrator: {shop: [orc]}
applications:
  app: {instances: [app1], stores: {shop: {write-rate: 20/s, retry-interval: 50ms, leaves-on-read-only: yes}}}
