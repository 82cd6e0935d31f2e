title: Semi-sync without a timeout, and a failover that is aborted if fencing fails
hosts: {a: east, b: west, m: office, w: west}
mysql:
  db:
    master: a
    slaves: [b]
    read-only: yes
    rpl-semi-sync-master-enabled: yes
    rpl-semi-sync-slave-enabled: yes
    rpl-semi-sync-master-timeout: infinite
mysqlfailover:
  monitor:
    host: m
    exec-before: power-off-old-master
    exec-after: [make-new-master-writable, move-address]
    fencing: {on-failure: abort}
address: {vip: {hosts: [a, b]}}
applications: {web: {instances: [w], stores: {db: {resolver: address, read-timeout: 1min}}}}
