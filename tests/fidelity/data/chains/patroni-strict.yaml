title: The measured Patroni cluster, with synchronous_mode_strict
description: >-
  Three hosts with PostgreSQL, Patroni and etcd, and a writer with HAProxy on a host of its own.
hosts:
  db1: {site: lan, boot: 10s}
  db2: {site: lan, boot: 10s}
  db3: {site: lan, boot: 10s}
  web: {site: lan, boot: 10s}
network:
  within-site: 50us
postgresql:
  pg:
    primary: db1
    replicas: [db2, db3]
    # A tiny database on a tmpfs: estimated from pilot runs, before the chains were chosen.
    start-time: {law: uniform, low: 30ms, high: 120ms}
    crash-recovery: {law: uniform, low: 40ms, high: 150ms}
    shutdown-time: {law: uniform, low: 30ms, high: 150ms}
    promotion-time: {law: uniform, low: 30ms, high: 150ms}
    rewind-time: {law: uniform, low: 700ms, high: 1.3s}
patroni:
  pg:
    version: 4.1.5
    ttl: 20s
    loop-wait: 5s
    retry-timeout: 5s
    synchronous-mode: yes
    synchronous-mode-strict: yes
    postgresql:
      use-pg-rewind: yes
    start: {law: lognormal, median: 800ms, log-sd: 0.3}
    restart: 100ms
etcd:
  members: [db1, db2, db3]
  restart: 1s
haproxy:
  local:
    hosts: [web]
    timeout-connect: 4s
    timeout-check: 5s
    timeout-server: 30min
    retries: 2
    listen:
      primary:
        of: pg
        check: httpchk
        uri: /primary
        inter: 3s
        fall: 3
        rise: 2
        on-marked-down: shutdown-sessions
    restart: null
applications:
  app:
    instances: {writer: web}
    stores:
      pg:
        resolver: fixed
        haproxy: primary
        write-rate: 20/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
        leaves-on-read-only: yes
    restart: null
