hosts: {a: east, b: west, c: west}
redis: {cache: {master: b, replicas: [a]}}
sentinel: {cache: {processes: [a, b, c], down-after-milliseconds: 15s}}
mysql: {db: [a, b]}
mysqlfailover: {monitor: c}
applications: {web: {instances: [c], stores: [cache, db]}}
