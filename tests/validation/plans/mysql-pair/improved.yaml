hosts: {db1: east, db2: west, admin: third, web1: east, web2: west}
mysql:
  db: {version: "5.7", gtid-mode: yes, master: db1, slaves: [db2], read-only: yes, restart: 60s}
mysqlfailover:
  monitor:
    of: db
    host: admin
    version: "1.6.5"
    daemon: yes
    master: db1
    slaves: [db2]
    exec-before: [power-off-old-master, deregister-master-db.sh]
    exec-after: [make-new-master-writable, register-master-db.sh]
    fencing: {power-control: out-of-band}
    register-retry: 5s
    tcp-retries2: 5
    tcp-syn-retries: 2
    force: yes
consul: {version: "1.7.3", servers: [web1, web2, admin]}
applications:
  web:
    instances: [web1, web2]
    stores: {db: {resolver: consul}}
    readiness-check: {fail-open: yes}
