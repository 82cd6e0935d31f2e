# Buys one host in a third zone, for etcd.
title: Patroni in two zones, with an etcd member in a third
hosts: {zone-a: [app1, pg1], zone-b: [app2, pg2], zone-c: [witness]}
network: {sites: zones, between-sites: 1ms}
postgresql:
  ledger: [pg1, pg2]
patroni:
  ledger:
    synchronous-mode: yes
    synchronous-mode-strict: no
    ttl: 30s
    loop-wait: 10s
    retry-timeout: 10s
    failsafe-mode: yes
    postgresql: {use-pg-rewind: yes}
    watchdog: {device: /dev/watchdog}
etcd: [pg1, pg2, witness]
applications:
  payments:
    instances: [app1, app2]
    stores:
      ledger: {resolver: hosts, client: psycopg, write-rate: 8/s, connect-timeout: 2s, read-timeout: 10s, tcp-user-timeout: 10s, max-lifetime: 5min}
