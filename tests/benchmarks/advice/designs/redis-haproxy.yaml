title: Carts behind HAProxy and a virtual IP
hosts: [app1, app2, lb1, lb2, redis1, redis2, redis3]
redis:
  carts: {master: redis1, replicas: [redis2, redis3], save: ""}
sentinel:
  carts: {processes: [redis1, redis2, redis3], quorum: 3, down-after-milliseconds: 10s}
haproxy:
  lb:
    hosts: [lb1, lb2]
    timeout-server: 30min
    listen:
      carts-writes: {of: carts, check: tcp-check, expect: "role:master", inter: 5s, on-marked-down: null}
keepalived:
  vip: {priority: [lb1, lb2], track-script: {}}
applications:
  shop:
    instances: [app1, app2]
    stores:
      carts: {resolver: keepalived, haproxy: carts-writes, client: ioredis, write-rate: 25/s}
