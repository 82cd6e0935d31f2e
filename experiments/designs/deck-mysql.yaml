title: MySQL with mysqlfailover and Consul
description: >-
  A master and a slave, watched by mysqlfailover on the admin host, whose two scripts take the
  master's name out of Consul before a failover and give it to the new master after it (slides 69
  and 70). Nobody fences the old master; people set it up as a slave again later.
# From the talk: the scripts, the names, SHOW DATABASES and 3 pings of 3 s (slides 111, 112).
# From the author's blog (2015): 5.6 with GTID. The interval of 15 s is the tool's default.
# Assumed: one replica, at the other site; that the tool runs as an unsupervised daemon on the admin
# host; when operators restore the replica; the application's timeouts and rates.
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
  unreachable-hosts: reported-in-site
mysql:
  foo-db:
    version: "5.6"
    gtid-mode: yes
    master: db01
    slaves: [db02]
    restart: 1s
    published: {master-name: foo-db-master, slave-name: foo-db-slave}
mysqlfailover:
  monitor:
    of: foo-db
    host: admin01
    version: "1.5.3"
    daemon: yes
    master: db01
    slaves: [db02]
    interval: 15s
    exec-before: deregister-master-db.sh
    exec-after: register-master-db.sh
    restart: null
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
