title: Patroni on three sites, behind HAProxy
description: >-
  A primary and two replicas with PostgreSQL, Patroni and etcd, each host on a site of its own.
  Each web host reaches the primary through a HAProxy of its own.
# HAProxy follows haproxy.cfg in Patroni's repository. The sites are cloud zones, with a round trip
# under 2 ms (Microsoft, "What are availability zones?").
hosts:
  db1: {site: east, boot: 1min}
  db2: {site: west, boot: 1min}
  db3: {site: north, boot: 1min}
  web1: {site: east, boot: 1min}
  web2: {site: west, boot: 1min}
network:
  within-site: 0.1ms
  between-sites: 0.5ms
postgresql:
  pg:
    primary: db1
    replicas: [db2, db3]
patroni:
  pg:
    postgresql:
      use-pg-rewind: yes
    restart: 100ms
etcd:
  members: [db1, db2, db3]
  restart: 1s
haproxy:
  web:
    hosts: [web1, web2]
    timeout-connect: 4s
    timeout-server: 30min
    timeout-check: 5s
    restart: 1s
    listen:
      primary:
        of: pg
        check: httpchk
        uri: /primary
        inter: 3s
        on-marked-down: shutdown-sessions
applications:
  shop:
    instances: {shop1: web1, shop2: web2}
    restart: 1s
    stores:
      pg:
        resolver: fixed
        haproxy: primary
        write-rate: 20/s
        connect-timeout: 5s
        read-timeout: 30s
        retry-interval: 1s
