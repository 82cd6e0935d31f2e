# Buys nothing. ProxySQL moves to the application servers, which leaves its old host idle.
title: Three Galera nodes, with ProxySQL on each application server
hosts: [app1, app2, proxy, db1, db2, db3]
galera:
  bookings: {members: [db1, db2, db3], evs-suspect-timeout: 5s, evs-inactive-timeout: 15s, restart: 5s}
proxysql:
  bookings: {hosts: [app1, app2], weights: {db1: 100, db2: 90, db3: 80}, monitor-galera-healthcheck-interval: 2s}
applications:
  booking-api:
    instances: [app1, app2]
    stores:
      bookings: {resolver: proxysql, client: mysql2, write-rate: 20/s, connect-timeout: 2s, read-timeout: 10s}
