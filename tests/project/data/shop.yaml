title: Redis, MySQL and Consul on three hosts
hosts: [a, b, web]
redis: {sessions: [a, b]}
sentinel:
  sessions: {quorum: 2, down-after-milliseconds: 10s, processes: [a, b, web]}
mysql: {orders: [b, a]}
mysqlfailover:
  monitor: {host: web, interval: 15s, pings: 3}
consul:
  servers: [a, b, web]
applications:
  shop:
    instances: [web]
    stores:
      sessions: {resolver: consul-template, write-rate: 40/s}
      orders: {resolver: consul-template, write-rate: 5/s}
