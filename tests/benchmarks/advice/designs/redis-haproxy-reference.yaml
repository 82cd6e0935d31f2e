# Buys nothing.
title: Carts behind HAProxy and a virtual IP, repaired
hosts: [app1, app2, lb1, lb2, redis1, redis2, redis3]
redis:
  carts: {master: redis1, replicas: [redis2, redis3], appendonly: yes, min-replicas-to-write: 1, min-replicas-max-lag: 10s}
sentinel:
  carts: {processes: [redis1, redis2, redis3], quorum: 2, down-after-milliseconds: 5s, failover-timeout: 60s}
haproxy:
  lb:
    hosts: [lb1, lb2]
    timeout-server: 1min
    listen:
      carts-writes: {of: carts, check: tcp-check, expect: "role:master", inter: 1s, on-marked-down: shutdown-sessions}
keepalived:
  vip:
    priority: [lb1, lb2]
    nopreempt: yes
    track-script: {haproxy: {of: lb, interval: 2s}}
applications:
  shop:
    instances: [app1, app2]
    stores:
      carts: {resolver: keepalived, haproxy: carts-writes, client: ioredis, write-rate: 25/s, connect-timeout: 2s, read-timeout: 3s, leaves-on-read-only: yes}
