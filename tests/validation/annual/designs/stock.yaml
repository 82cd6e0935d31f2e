hosts: {m1: hall-a, m2: hall-b, ops: hall-a, w1: hall-a, w2: hall-b}
mysql: {stock: [m1, m2]}
mysqlfailover: {monitor: {of: stock, host: ops, interval: 10s, exec-before: power-off-old-master}}
applications: {store: {instances: [w1, w2], stores: [stock]}}
