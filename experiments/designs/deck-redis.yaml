title: Redis with Sentinel and Consul
description: >-
  Two web hosts of the talk (slides 29 to 54): the Redis master with one Sentinel on a01, the
  replica with two on a02, a Consul check of three conditions every 30 s, and an application that
  finds the master by name. After a failover an operator moves one Sentinel (slide 39).
# From the talk: the placement, the Sentinel counts and their move, the check, its interval, the name.
# From the author's blog (2013): quorum 2, down-after 5 s.
# Assumed: that the two hosts are at two sites joined by the VPN, the number and placement of the
# Consul servers, the application's timeouts and write rate, and a supervisor that restarts any
# process after 30 s.
hosts:
  a01: {site: east, boot: 2min}
  a02: {site: west, boot: 2min}
  admin01: {site: east, boot: 2min}
  consul01: {site: east, boot: 2min}
  consul02: {site: west, boot: 2min}
network:
  within-site: 0.25ms
  between-sites: 5ms
  tcp-syn-linear-timeouts: 0
redis:
  foo:
    version: "2015"
    master: a01
    replicas: [a02]
    restart: 30s
sentinel:
  foo:
    version: "2015"
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 180s
    parallel-syncs: 1
    processes: {s1: a01, s2: a02, s3: a02}
    restart: 30s
consul:
  version: 0.5.2
  servers: [admin01, consul01, consul02]
  restart: 30s
  services:
    foo-redis:
      of: foo
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
applications:
  app:
    instances: {app1: a01, app2: a02}
    stores:
      foo:
        resolver: consul
        write-rate: 50/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
    restart: 30s
operator:
  alert-after: 2min
  move-sentinels: {after: {distribution: lognormal, median: 30min, log-sd: 1}, reset: yes}
