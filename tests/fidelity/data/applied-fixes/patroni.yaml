hosts: {app1: site1, app2: site1, pg1: site1, pg2: site2, pg3: site3}
network: {within-site: 0.25ms, between-sites: 5ms}
postgresql:
  shop: {primary: pg1, replicas: [pg2, pg3]}
patroni:
  shop: {version: 3.0.2, postgresql: {use-pg-rewind: yes}, restart: 100ms}
etcd: {members: [pg1, pg2, pg3], restart: 100ms}
haproxy:
  proxy:
    hosts: [app1, app2]
    timeout-connect: 4s
    timeout-server: 30min
    timeout-check: 5s
    retries: 2
    listen:
      primary: {of: shop, check: httpchk, uri: /primary, inter: 3s, fall: 3, rise: 2, on-marked-down: shutdown-sessions}
applications:
  app:
    instances: [app1, app2]
    stores:
      shop: {resolver: fixed, haproxy: primary, client: sqlalchemy}
