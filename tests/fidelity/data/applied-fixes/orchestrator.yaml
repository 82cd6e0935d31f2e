hosts: {a: east, b: west, c: north, o1: east, o2: west, o3: north}
mysql:
  db: {version: "8.0", master: a, slaves: [b, c], gtid-mode: yes, read-only: yes, restart: 100ms,
       slave-net-timeout: 4s, master-connect-retry: 1s, master-retry-count: 86400}
orchestrator:
  db:
    hosts: [o1, o2, o3]
    recover-non-writeable-master: yes
    pre-failover-processes: power-off-old-master
    fences-takeovers: no
    fencing: {power-control: out-of-band}
applications:
  app: {instances: [o1], stores: {db: hosts}}
