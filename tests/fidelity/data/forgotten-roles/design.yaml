hosts: [r1, r2, r3, web]
redis:
  cache:
    master: r1
    replicas: [r2, r3]
    replica-priorities: {r2: 10}
    appendonly: yes
    min-replicas-to-write: 1
sentinel:
  cache:
    processes: [r1, r2, r3]
    down-after-milliseconds: 5s
applications:
  web:
    instances: [web]
    stores:
      cache: {resolver: sentinel, write-rate: 10/s, retry-interval: 100ms}
