# Buys one host, for a second HAProxy behind keepalived.
title: Patroni behind two HAProxies, with three etcd members
hosts: [app1, app2, lb1, lb2, pg1, pg2, pg3]
postgresql:
  orders: [pg1, pg2, pg3]
patroni:
  orders:
    synchronous-mode: yes
    failsafe-mode: yes
    postgresql: {use-pg-rewind: yes}
    watchdog: {device: /dev/watchdog}
etcd: [pg1, pg2, pg3]
haproxy:
  lb:
    hosts: [lb1, lb2]
    timeout-server: 30min
    listen:
      orders-writes: {of: orders, check: httpchk, uri: /primary, inter: 3s, on-marked-down: shutdown-sessions}
keepalived:
  vip:
    priority: [lb1, lb2]
    track-script: {haproxy: {of: lb, interval: 2s}}
applications:
  shop:
    instances: [app1, app2]
    stores:
      orders: {resolver: keepalived, haproxy: orders-writes, client: hikaricp, write-rate: 20/s, connect-timeout: 3s, read-timeout: 10s, max-lifetime: 5min}
