title: Redis, MySQL and Consul on two sites, with mysqlfailover on a quiet host
description: >-
  As deck-full, with mysqlfailover and the Consul server of the admin host on a host of their
  own, where nothing else loads the disk (the lesson that the talk drew).
# See deck-full.yaml for sources and assumptions; the description lists the differences.
hosts:
  a01: {site: east, boot: 2min, address: 192.0.2.11/24}
  a02: {site: west, boot: 2min, address: 192.0.2.12/24}
  b01: {site: east, boot: 2min, address: 192.0.2.21/24}
  b02: {site: west, boot: 2min, address: 192.0.2.22/24}
  db01: {site: east, boot: 2min, address: 192.0.2.111/24}
  db02: {site: west, boot: 2min, address: 192.0.2.112/24}
  admin01: {site: west, boot: 2min, address: 192.0.2.201/24, busy: yes}
  consul01: {site: east, boot: 2min, address: 192.0.2.202/24}
  consul02: {site: west, boot: 2min, address: 192.0.2.203/24}
  monitor01: {site: west, boot: 2min, address: 192.0.2.205/24}
network:
  within-site: 0.25ms
  between-sites: 5ms
  tcp-syn-linear-timeouts: 0
  unreachable-hosts: reported-in-site
redis:
  foo:
    version: "2015"
    master: a01
    replicas: [a02]
    restart: 30s
  bar:
    version: "2015"
    master: b01
    replicas: [b02]
    restart: 30s
sentinel:
  foo:
    version: "2015"
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 180s
    parallel-syncs: 1
    processes: {a-s1: a01, a-s2: a02, a-s3: a02}
    restart: 30s
  bar:
    version: "2015"
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 180s
    parallel-syncs: 1
    processes: {b-s1: b01, b-s2: b02, b-s3: b02}
    restart: 30s
mysql:
  foo-db:
    version: "5.6"
    gtid-mode: yes
    master: db01
    slaves: [db02]
    restart: 1s
    published: {master-name: foo-db-master, slave-name: foo-db-slave}
mysqlfailover:
  monitor:
    of: foo-db
    host: monitor01
    version: "1.5.3"
    daemon: yes
    master: db01
    slaves: [db02]
    interval: 15s
    exec-before: deregister-master-db.sh
    exec-after: register-master-db.sh
    restart: null
consul:
  version: 0.5.2
  servers: [monitor01, consul01, consul02]
  restart: 30s
  external-nodes: {foo-db-master: db01, foo-db-slave: db02}
  services:
    foo-redis:
      of: foo
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
    bar-redis:
      of: bar
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
    foo-app:
      of: foo-app
      http-check: {name: foo-app-http, interval: 10s, timeout: 5s, latency: 20ms}
    bar-app:
      of: bar-app
      http-check: {name: bar-app-http, interval: 10s, timeout: 5s, latency: 20ms}
names:
  consul-template: {version: "0.10", restart: 30s}
  dnsmasq: {init: rhel, restart: 30s}
applications:
  foo-app:
    instances: {a1: a01, a2: a02}
    capacity: 200/s
    stores:
      foo:
        resolver: system
        write-rate: 50/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
      foo-db:
        resolver: system
        lookup: foo-db-master
        write-rate: 20/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
    calls:
      bar-app: {resolver: system, request-rate: 40/s}
    restart: 30s
  bar-app:
    instances: {b1: b01, b2: b02}
    traffic: public
    capacity: 200/s
    stores:
      bar:
        resolver: system
        write-rate: 50/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
      foo-db:
        resolver: system
        lookup: foo-db-master
        write-rate: 20/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
    restart: 30s
operator:
  alert-after: 2min
  move-sentinels: {after: {distribution: lognormal, median: 30min, log-sd: 1}, reset: yes}
  restore-redundancy: {after: {distribution: lognormal, median: 2h, log-sd: 1}}
