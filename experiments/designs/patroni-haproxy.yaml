# HAProxy follows Patroni's example haproxy.cfg, which the measured cluster also used
# (tests/fidelity/data/patroni-real). Assumed: HikariCP as the connection pool.
title: PostgreSQL with Patroni, behind HAProxy
description: >-
  Three hosts with PostgreSQL, Patroni and etcd, and a HAProxy beside each instance of the
  application. It asks the Patroni of each server whether that is the primary, and leads there.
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
haproxy:
  local:
    hosts: [web1, web2]
    timeout-connect: 4s
    timeout-check: 5s
    timeout-server: 30min
    restart: 1s
    listen:
      primary:
        of: pg
        check: httpchk
        uri: /primary
        inter: 3s
        fall: 3
        rise: 2
        on-marked-down: shutdown-sessions
applications:
  app:
    instances: {app1: web1, app2: web2}
    stores:
      pg:
        resolver: fixed
        haproxy: primary
        write-rate: 20/s
        client: hikaricp
    restart: 1s
