title: MySQL in two zones, published in a generated hosts file
hosts: {zone-a: [web1, db1], zone-b: [web2, db2, admin]}
network: {sites: zones, between-sites: 1ms}
mysql:
  crm: {version: "5.7", master: db1, slaves: [db2], gtid-mode: yes, read-only: no}
mysqlfailover:
  monitor: {host: admin, daemon: yes, restart: null}
consul: {servers: [db1, db2, admin]}
applications:
  crm-web:
    instances: [web1, web2]
    stores:
      crm: {resolver: consul-template, write-rate: 15/s, connect-timeout: 30s, read-timeout: none, retry-interval: 5s}
