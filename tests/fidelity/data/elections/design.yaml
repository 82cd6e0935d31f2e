hosts: {east: [first, near, web], west: [far]}
network: {within-site: 50us, between-sites: 5ms}
redis:
  cache: {master: first, replicas: [near, far], restart: null}
sentinel:
  cache:
    processes: [first, near, far]
    down-after-milliseconds: 2s
    failover-timeout: 5s
applications:
  web:
    instances: [web]
    stores:
      cache: {resolver: sentinel, write-rate: 40/s}
