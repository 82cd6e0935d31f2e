hosts: {db1: east, db2: west, mon: west, app: east}
mysql: {stock: [db1, db2]}
mysqlfailover:
  monitor: {of: stock, host: mon, exec-before: power-off-old-master, fencing: {on-failure: continue}}
applications: {shop: {instances: [app], stores: [stock]}}
