title: Patroni in two zones, clients try each host
hosts: {zone-a: [app1, pg1], zone-b: [app2, pg2]}
network: {sites: zones, between-sites: 1ms}
postgresql:
  ledger: [pg1, pg2]
patroni:
  ledger: {synchronous-mode: yes, synchronous-mode-strict: no, ttl: 60s, loop-wait: 20s, retry-timeout: 20s, postgresql: {use-pg-rewind: yes}}
etcd: [pg1, app1, pg2]
applications:
  payments:
    instances: [app1, app2]
    stores:
      ledger: {resolver: hosts, client: psycopg, write-rate: 8/s}
