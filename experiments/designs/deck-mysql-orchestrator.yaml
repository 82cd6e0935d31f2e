title: MySQL 8.4 with Orchestrator and Consul, on the hosts of deck-mysql
description: >-
  As deck-mysql, with Orchestrator in the place of mysqlfailover. Each server starts read-only, and
  the replica gives a silent source up after 4 s, as Orchestrator's documentation advises.
hosts:
  web01: {site: east, boot: 2min, address: 192.0.2.11/24}
  web02: {site: west, boot: 2min, address: 192.0.2.12/24}
  db01: {site: east, boot: 2min, address: 192.0.2.111/24}
  db02: {site: west, boot: 2min, address: 192.0.2.112/24}
  admin01: {site: west, boot: 2min, busy: yes}
  consul01: {site: east, boot: 2min}
  consul02: {site: west, boot: 2min}
network:
  within-site: 0.25ms
  between-sites: 5ms
  tcp-syn-linear-timeouts: 0
mysql:
  foo-db:
    version: "8.4"
    gtid-mode: yes
    master: db01
    slaves: [db02]
    read-only: yes
    slave-net-timeout: 4s
    master-connect-retry: 1s
    master-retry-count: 86400
    restart: 1s
    published: {master-name: foo-db-master, slave-name: foo-db-slave}
orchestrator:
  foo-db:
    hosts: [admin01]
    recover-non-writeable-master: yes
    delay-master-promotion-if-sql-thread-not-up-to-date: yes
    restart: 1s
consul:
  version: 0.5.2
  servers: [admin01, consul01, consul02]
  restart: 30s
  external-nodes: {foo-db-master: db01, foo-db-slave: db02}
applications:
  web:
    instances: {web1: web01, web2: web02}
    stores:
      foo-db:
        resolver: consul
        lookup: foo-db-master.node.dc1.consul
        write-rate: 50/s
        connect-timeout: 5s
        read-timeout: 5s
        retry-interval: 1s
    restart: 30s
operator:
  alert-after: 2min
  restore-redundancy: {after: {distribution: lognormal, median: 2h, log-sd: 1}}
