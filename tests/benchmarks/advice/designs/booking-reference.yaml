# Buys one host at a third site, for etcd, a Sentinel and a second Redis replica.
title: Bookings on Patroni, with a witness at a third site
hosts:
  lyon: [app1, pg1, kv1]
  lille: [app2, pg2]
  paris: [witness]
network: {sites: regions, between-sites: 9ms}
postgresql:
  bookings: [pg1, pg2]
patroni:
  bookings: {ttl: 30s, loop-wait: 10s, retry-timeout: 10s, synchronous-mode: yes, failsafe-mode: yes, postgresql: {use-pg-rewind: yes}}
etcd: [pg1, pg2, witness]
redis:
  holds: {master: kv1, replicas: [pg2, witness], appendonly: yes, min-replicas-to-write: 1, min-replicas-max-lag: 5s}
sentinel:
  holds: {processes: [kv1, pg2, witness], quorum: 2, down-after-milliseconds: 5s}
applications:
  web:
    instances: [app1, app2]
    readiness-check: {interval: 2s}
    stores:
      bookings: {resolver: hosts, client: psycopg, write-rate: 4/s, connect-timeout: 2s, read-timeout: 10s}
      holds: {resolver: sentinel, write-rate: 20/s, connect-timeout: 1s, read-timeout: 2s}
