# A Redis master with one replica, and a Sentinel on each of three hosts.
# Save it as my-design.yaml, then run:
#   sengu faults my-design.yaml                       what happens when each part fails
#   sengu run my-design.yaml --profile evidence-2026  annual downtime
#   sengu show my-design.yaml                         all options, including assumed values
title: Redis with Sentinel

# The site of each host.
hosts: {redis1: east, redis2: west, app1: east, app2: west}

# As in your redis.conf.
redis:
  shop:
    master: redis1
    replicas: [redis2]
    appendonly: yes
    min-replicas-to-write: 0

# As in your sentinel.conf.
sentinel:
  shop:
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 60s
    processes: [redis1, redis2, app1]

# Downtime is measured at an application that writes to Redis. The timeouts are those of its client library.
applications:
  app:
    instances: [app1, app2]
    stores:
      shop: {write-rate: 50/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 1s}
