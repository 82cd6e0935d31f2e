hosts: {web01: east, web02: west, admin01: third-site, consul01: east, consul02: west}
redis:
  cache: {master: web01, replicas: [web02, admin01], restart: 30s, min-replicas-to-write: 1, min-replicas-max-lag: 2s}
sentinel:
  cache:
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 180s
    processes: {s1: web01, s2: web02, s3: admin01}
    restart: 30s
consul:
  version: "1.7.3"
  servers: [admin01, consul01, consul02]
  restart: 30s
  services:
    cache:
      of: cache
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
names: {hosts: [web01, web02], dnsmasq: {init: bare}, consul-template: null}
applications:
  web:
    instances: {web1: web01, web2: web02}
    stores:
      cache: {resolver: sentinel, leaves-on-read-only: yes, write-rate: 50/s, connect-timeout: 5s, read-timeout: 5s, retry-interval: 1s}
    restart: 30s
    readiness-check: {fail-open: yes}
