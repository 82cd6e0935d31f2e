hosts: {a: east, b: west, c: third, web1: east, web2: west}
postgresql: {pg: {primary: a, replicas: [b]}}
patroni: {pg: {postgresql: {use-pg-rewind: yes}, synchronous-mode: yes, loop-wait: 5s}}
etcd: {members: [a, b, c]}
haproxy:
  local:
    hosts: [web1, web2]
    listen: {primary: {of: pg, check: httpchk, backup: [b], on-marked-down: shutdown-sessions, uri: /primary}}
applications:
  web:
    instances: [web1, web2]
    stores: {pg: {haproxy: primary}}
    readiness-check: {fail-open: yes}
