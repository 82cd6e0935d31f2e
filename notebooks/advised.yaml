# baseline.yaml with the changes that `sengu baseline.yaml --profile two-regions` advises.
title: Redis Sentinel, mysqlfailover and Consul on two sites
description: >-
  The system of the talk with one of each part: Redis with Sentinel, MySQL with mysqlfailover,
  Consul, and three API servers that the web servers find in their hosts files.
# It is deck-full without its second Redis, and with the three backends of slide 87. That design
# documents which values come from the talk and which are assumed.
hosts:
  web01: {site: east, boot: 2min}
  web02: {site: west, boot: 2min}
  api01: {site: east, boot: 2min}
  api02: {site: west, boot: 2min}
  api03: {site: east, boot: 2min}
  db01: {site: east, boot: 2min}
  db02: {site: west, boot: 2min}
  admin01: {site: west, boot: 2min, busy: yes}
  consul01: {site: east, boot: 2min}
  consul02: {site: west, boot: 2min}
network:
  within-site: 0.25ms
  between-sites: 5ms
  tcp-syn-linear-timeouts: 0
  unreachable-hosts: reported-in-site
redis:
  cache: {version: "4.0.10", master: web01, replicas: [web02, consul02], restart: 30s, min-replicas-to-write: 1, min-replicas-max-lag: 2s}
sentinel:
  cache:
    version: "4.0.10"
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 180s
    processes: {s1: web01, s2: web02, s3: api02}
    restart: 30s
mysql:
  db:
    version: "5.6"
    gtid-mode: yes
    master: db01
    slaves: [db02]
    restart: 1s
mysqlfailover:
  monitor:
    of: db
    host: admin01
    daemon: yes
    master: db01
    slaves: [db02]
    restart: null
    exec-before: [power-off-old-master, deregister-master-db.sh]
    fencing: {power-control: out-of-band}
    register-retry: 5s
    tcp-retries2: 5
    tcp-syn-retries: 2
    force: yes
consul:
  version: 0.5.2
  servers: [admin01, consul01, consul02]
  restart: 30s
  services:
    cache:
      of: cache
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
    api:
      of: api
      http-check: {name: api-http, interval: 10s, timeout: 5s, latency: 20ms}
names:
  hosts: [web01, web02]
  consul-template: {version: "0.10", restart: 30s}
  dnsmasq: {init: rhel, restart: 30s}
applications:
  web:
    instances: {web1: web01, web2: web02}
    stores:
      cache:
        resolver: system  # the tag is not in /etc/hosts, so dnsmasq asks Consul for this name
        write-rate: 50/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
        leaves-on-read-only: yes
      db:
        resolver: consul-template  # the hooks of mysqlfailover move db-master in /etc/hosts
        write-rate: 20/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
        leaves-on-read-only: yes
    calls:
      api: {resolver: consul-template, request-rate: 40/s}
    restart: 30s
    readiness-check: {fail-open: yes}
  api:
    # Not in alphabetical order, so that `order: as-listed` differs from `by-name`.
    instances: {api3: api03, api2: api02, api1: api01}
    traffic: internal
    capacity: 100/s
    restart: 30s
operator:
  alert-after: 2min
  move-sentinels: {after: {distribution: lognormal, median: 30min, log-sd: 1}, reset: yes}
  restore-redundancy: {after: {distribution: lognormal, median: 2h, log-sd: 1}}
