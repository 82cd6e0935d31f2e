# Aurora's failover time is a published figure, not simulated (models/endpoint/providers.py).
# Assumed: the load, and a reader in another zone than the writer.
title: Amazon Aurora, and an application in Java
description: >-
  A writer and a reader of a managed database in two zones. The application finds the writer by the
  name of the cluster, with HikariCP as it comes.
hosts:
  db1: {site: zone1, boot: 1min}
  db2: {site: zone2, boot: 1min}
  web1: {site: zone1, boot: 1min}
  web2: {site: zone2, boot: 1min}
network:
  within-site: 0.1ms
  between-sites: 0.5ms
postgresql:
  orders:
    primary: db1
    replicas: [db2]
    restart: 1s
endpoint:
  orders:
    provider: aurora
applications:
  shop:
    instances: {shop1: web1, shop2: web2}
    stores:
      orders:
        resolver: endpoint
        client: hikaricp
        write-rate: 20/s
    restart: 1s
