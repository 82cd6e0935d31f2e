title: Patroni behind one HAProxy, with one etcd member
hosts: [app1, app2, lb1, pg1, pg2, pg3]
postgresql:
  orders: [pg1, pg2, pg3]
patroni:
  orders: {postgresql: {use-pg-rewind: no}}
etcd: [lb1]
haproxy:
  lb:
    hosts: [lb1]
    timeout-server: 30min
    listen:
      orders-writes: {of: orders, check: httpchk, uri: /primary, inter: 3s, on-marked-down: null}
applications:
  shop:
    instances: [app1, app2]
    stores:
      orders: {resolver: fixed, haproxy: orders-writes, client: hikaricp, write-rate: 20/s}
