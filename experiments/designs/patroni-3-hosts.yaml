# The measured layout (tests/fidelity/data/patroni-real).
title: Three hosts with PostgreSQL, Patroni and etcd
description: >-
  A primary and two replicas under Patroni, with a member of etcd beside each, as it was set up to
  be measured: Patroni's defaults and pg_rewind. The writer runs on a host of its own, and asks each
  server whether it is the primary.
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
  k: {site: lan, boot: 30s}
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
applications:
  app:
    instances: {writer: k}
    restart: 1s
    traffic: internal
    stores:
      pg:
        resolver: hosts
        write-rate: 20/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 50ms
