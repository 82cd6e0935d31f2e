title: Three Galera nodes behind one ProxySQL, still set up for bootstrap
hosts: [app1, app2, proxy, db1, db2, db3]
galera:
  bookings: {members: [db1, db2, db3], begins-alone: [db1], evs-suspect-timeout: 30s, evs-inactive-timeout: 60s, restart: null}
proxysql:
  bookings: {hosts: [proxy], weights: {db1: 100, db2: 90, db3: 80}}
applications:
  booking-api:
    instances: [app1, app2]
    stores:
      bookings: {resolver: proxysql, client: mysql2, write-rate: 20/s}
