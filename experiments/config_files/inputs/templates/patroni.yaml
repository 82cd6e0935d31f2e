# PostgreSQL on three hosts, with Patroni and a member of etcd on each.
# Save it as my-design.yaml, then run:
#   sengu faults my-design.yaml                       what happens when each part fails
#   sengu run my-design.yaml --profile evidence-2026  annual downtime
#   sengu show my-design.yaml                         all options, including assumed values
title: PostgreSQL with Patroni

# The site of each host.
hosts: {db1: east, db2: west, db3: north, app1: east, app2: west}

postgresql:
  shop:
    primary: db1
    replicas: [db2, db3]

# As `patronictl show-config` prints it.
patroni:
  shop:
    ttl: 30s
    loop-wait: 10s
    retry-timeout: 10s
    synchronous-mode: no
    postgresql: {use-pg-rewind: yes}

etcd: [db1, db2, db3]

# Downtime is measured at an application that writes to PostgreSQL. The timeouts are those of its driver.
applications:
  app:
    instances: [app1, app2]
    stores:
      shop: {write-rate: 50/s, connect-timeout: 1s, read-timeout: 5s, retry-interval: 1s}
