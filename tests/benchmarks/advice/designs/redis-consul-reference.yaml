# Buys nothing. No min-replicas-to-write: losing the only replica would stop writes.
title: Tokens in Redis, found through Consul DNS, repaired
hosts: [api1, api2, redis1, redis2, ops]
redis:
  tokens: {master: redis1, replicas: [redis2], appendonly: yes}
sentinel:
  tokens: {processes: [redis1, redis2, ops], quorum: 2, down-after-milliseconds: 5s, failover-timeout: 60s, restart: 100ms}
consul:
  servers: [ops, api1, api2]
  raft-multiplier: 1
  dns-config: {service-ttl: 0s}
  services:
    tokens: {check: {script: role-only, interval: 2s, timeout: 2s}}
applications:
  api:
    instances: [api1, api2]
    stores:
      tokens: {resolver: consul, client: jedis, write-rate: 30/s, leaves-on-read-only: yes}
