# A MySQL master with one replica, and mysqlfailover on a third host.
# Save it as my-design.yaml, then run:
#   sengu faults my-design.yaml                       what happens when each part fails
#   sengu run my-design.yaml --profile evidence-2026  annual downtime
#   sengu show my-design.yaml                         all options, including assumed values
title: MySQL with mysqlfailover

# The site of each host.
hosts: {db1: east, db2: west, admin1: west, app1: east, app2: west}

# As in your my.cnf.
mysql:
  shop:
    master: db1
    slaves: [db2]

# As in the command line of mysqlfailover.
mysqlfailover:
  monitor:
    host: admin1
    daemon: yes
    interval: 15s

consul:
  servers: [db1, db2, admin1]

# Downtime is measured at an application that writes to MySQL, and finds the master through Consul.
applications:
  app:
    instances: [app1, app2]
    stores:
      shop:
        # mysqlfailover's hooks move the name shop-master. For a generated /etc/hosts: consul-template
        resolver: consul
        write-rate: 50/s
        connect-timeout: 1s
        read-timeout: 5s
        retry-interval: 1s
