# Redis behind HAProxy, a pair of which shares an address; Patroni, etcd and Consul beside it.
title: Consul, Patroni, etcd, Redis Sentinel, HAProxy, keepalived, Redis, /etc/hosts

# No configuration file says what stands here: it is assumed. Put in your own values.
hosts:
  db1: {site: site1, boot: 2min}
  db2: {site: site1, boot: 2min}
  db3: {site: site1, boot: 2min}
  etcd1: {site: site1, boot: 2min}
  etcd2: {site: site1, boot: 2min}
  etcd3: {site: site1, boot: 2min}
  lb2: {site: site1, boot: 2min}
  redis1: {site: site1, boot: 2min}
  app1: {site: site1, boot: 2min}
  app2: {site: site1, boot: 2min}
  lb1: {site: site1, boot: 2min}
network:
  within-site: 0.25ms
  between-sites: 5ms
applications:
  app:
    instances: {app1: app1, app2: app2}
    restart: &restart 100ms
    stores:
      sessions:
        resolver: keepalived
        write-rate: 50/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 1s
        haproxy: redis_sessions
      17-main:
        resolver: keepalived
        write-rate: 50/s
        connect-timeout: 1s
        read-timeout: 1s
        retry-interval: 1s
        haproxy: pg_rw

# From your files, and the lines that say it.
redis:
  sessions:
    master: redis1
    replicas: [lb2]
    appendonly: no
    min-replicas-to-write: 0
    save: 900 1 300 10
    restart: *restart         # assumed
sentinel:
  sessions:
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 60s
    parallel-syncs: 1
    processes: {s1: etcd1, s2: etcd2, s3: etcd3}
    restart: *restart            # assumed
postgresql:
  17-main:
    primary: db1
    replicas: [db2, db3]
patroni:
  17-main:
    version: "4.1"                    # assumed
    ttl: 30s
    loop-wait: 10s
    retry-timeout: 10s
    maximum-lag-on-failover: 1048576
    synchronous-mode: yes
    postgresql:
      use-pg-rewind: yes
    watchdog:
      mode: automatic
      device: "/dev/watchdog"
      safety-margin: 5s
    tags:
      db3:
        nofailover: yes
    restart: *restart                 # assumed
etcd:
  members: [etcd1, etcd2, etcd3]
  heartbeat-interval: 100ms
  election-timeout: 1s
  restart: *restart                              # assumed
consul:
  version: 1.19.2                                # assumed
  servers: [etcd1, etcd2, etcd3]
  datacenter: fra1
  raft-multiplier: 1
  restart: *restart                              # assumed
haproxy:
  proxy:
    hosts: [lb1, lb2]                # assumed
    timeout-connect: 5s
    timeout-server: 30min
    listen:
      pg_rw:
        of: 17-main
        check: httpchk
        uri: "/primary"
        inter: 3s
        fall: 3
        rise: 2
        on-marked-down: shutdown-sessions
      pg_ro:
        of: 17-main
        check: httpchk
        uri: "/replica"
        inter: 3s
        fall: 3
        rise: 2
        on-marked-down: shutdown-sessions
      redis_sessions:
        of: sessions
        check: tcp-check
        expect: "role:master"
        inter: 1s
    restart: *restart                      # assumed
keepalived:
  address:
    priority: {lb1: 101, lb2: 100}
    advert-int: 1s
    track-script:
      chk_haproxy:
        of: proxy
        interval: 2s
        weight: 2
    restart: *restart                     # assumed
