# Buys one host at a third site. No min-replicas-to-write: losing the only replica would stop writes.
title: Sessions in two rooms, with a Sentinel in a third
hosts: {room-a: [web1, redis1], room-b: [web2, redis2], room-c: [witness]}
network: {sites: rooms, between-sites: 1ms}
redis:
  sessions: {master: redis1, replicas: [redis2], appendonly: yes}
sentinel:
  sessions: {processes: [redis1, redis2, witness], quorum: 2, down-after-milliseconds: 5s, failover-timeout: 60s}
applications:
  shop:
    instances: [web1, web2]
    stores:
      sessions: {resolver: sentinel, client: redis-py-7, write-rate: 40/s, connect-timeout: 1s, read-timeout: 2s}
