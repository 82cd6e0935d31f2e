title: Bookings on Patroni, with holds in Redis
hosts:
  lyon: [app1, pg1, kv1]
  lille: [app2, pg2]
network: {sites: regions, between-sites: 9ms}
postgresql:
  bookings: [pg1, pg2]
patroni:
  bookings: {ttl: 60s, loop-wait: 10s, retry-timeout: 20s}
etcd: [pg1, kv1, pg2]
redis:
  holds: {master: kv1, replicas: [pg2]}
sentinel:
  holds: {processes: [kv1, app2, pg2], quorum: 2, down-after-milliseconds: 30s}
applications:
  web:
    instances: [app1, app2]
    stores:
      bookings: {resolver: hosts, client: psycopg, write-rate: 4/s}
      holds: {resolver: sentinel, write-rate: 20/s}
