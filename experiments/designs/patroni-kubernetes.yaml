# The measured layout (tests/fidelity/data/patroni-kubernetes-real).
title: PostgreSQL with Patroni on Kubernetes
description: >-
  A primary and two replicas whose Patronis keep the leader in the Kubernetes API, as the operators
  of Zalando, Crunchy Data and Percona have it: Patroni's defaults and pg_rewind. There is one API
  server, on a host of its own, which is started again after a minute.
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
  k: {site: lan, boot: 30s}
  clients: {site: lan, boot: 30s}
network:
  within-site: 25us
postgresql:
  pg:
    primary: a
    replicas: [b, c]
patroni:
  pg:
    postgresql:
      use-pg-rewind: yes
    restart: 100ms
kubernetes:
  control-plane: [k]
  restart: 1min
applications:
  app:
    instances: {writer: clients}
    restart: 1s
    traffic: internal
    stores:
      pg:
        resolver: hosts
        write-rate: 12/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 80ms
