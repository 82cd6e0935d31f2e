title: PostgreSQL with Patroni, behind one address that follows the leader
description: >-
  Three hosts with PostgreSQL, Patroni, etcd and vip-manager. The application connects to an address that
  vip-manager keeps on the host of Patroni's leader.
# Assumed: HikariCP as the connection pool, and the restart delay of each program.
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
  web1: {site: lan, boot: 30s}
  web2: {site: lan, boot: 30s}
network:
  within-site: 50us
postgresql:
  pg:
    primary: a
    replicas: [b, c]
patroni:
  pg:
    postgresql:
      use-pg-rewind: yes
    restart: 100ms
etcd:
  members: [a, b, c]
  restart: 1s
vip-manager:
  pg-address:
    hosts: [a, b, c]
    trigger-key: /service/pg/leader
    restart: 100ms
applications:
  app:
    instances: {app1: web1, app2: web2}
    stores:
      pg:
        resolver: vip-manager
        write-rate: 20/s
        client: hikaricp
    restart: 1s
