title: Tokens in Redis, found through Consul DNS
hosts: [api1, api2, redis1, redis2, ops]
redis:
  tokens: {master: redis1, replicas: [redis2], appendonly: yes}
sentinel:
  tokens: {processes: [redis1, redis2], quorum: 1, down-after-milliseconds: 15s, restart: null}
consul:
  servers: [ops]
  dns-config: {service-ttl: 60s}
  services:
    tokens: {check: {script: role-only, interval: 30s}}
applications:
  api:
    instances: [api1, api2]
    stores:
      tokens: {resolver: consul, client: jedis, write-rate: 30/s}
