hosts: {n15: zone-b, a-web1: zone-a, web2: zone-b}
network: {sites: zones, between-sites: 2ms}
postgresql:
  orders:
    primary: web2
    replicas: [a-web1, n15]
    synchronous-commit: remote_apply
patroni:
  orders: {postgresql: {use-pg-rewind: yes}}
kubernetes:
  control-plane: [web2]
haproxy:
  lb:
    hosts: [a-web1, web2]
    listen:
      to-orders: {of: orders, inter: 3s, on-marked-down: shutdown-sessions}
    timeout-server: 30s
applications:
  web:
    instances: [a-web1, web2]
    stores:
      orders: {resolver: fixed, haproxy: to-orders}
