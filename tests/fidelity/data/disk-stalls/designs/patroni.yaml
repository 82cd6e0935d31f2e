title: Patroni behind HAProxy, with etcd on disks of its own
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  c: {site: lan, boot: 30s}
  e1: {site: lan, boot: 30s}
  e2: {site: lan, boot: 30s}
  e3: {site: lan, boot: 30s}
  k: {site: lan, boot: 30s}
network:
  within-site: 50us
postgresql:
  db: {primary: a, replicas: [b, c]}
patroni:
  db:
    postgresql: {use-pg-rewind: yes}
    restart: null
etcd:
  members: [e1, e2, e3]
haproxy:
  local:
    hosts: [k]
    timeout-connect: 4s
    timeout-check: 5s
    timeout-server: 30min
    listen:
      primary: {of: db, check: httpchk, uri: /primary, inter: 3s, fall: 3, rise: 2, on-marked-down: shutdown-sessions}
    restart: null
applications:
  app:
    instances: {writer: k}
    stores:
      db: {resolver: fixed, haproxy: primary, write-rate: 10/s, connect-timeout: 2s, read-timeout: 30min, retry-interval: 500ms}
    restart: null
