title: A Redis master in Consul's DNS, with dnsmasq as a cache and no hosts file
hosts:
  redis1: {site: lan, boot: 5s}
  redis2: {site: lan, boot: 5s}
  c1: {site: lan, boot: 5s}
  app1: {site: lan, boot: 5s}
network: {within-site: 50us}
redis:
  cache: {version: "7.0.15", master: redis1, replicas: [redis2], appendonly: yes, restart: null}
sentinel:
  cache:
    version: "7.0.15"
    processes: {s1: redis1, s2: redis2, s3: c1}
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 15s
    restart: 1s
consul:
  version: 1.7.3
  servers: [c1]
  restart: 1s
  services:
    cache:
      of: cache
      tags: [master]
      check: {name: redis-master, interval: 5s, script: role-only, script-run-time: 20ms}
applications:
  web:
    instances: {web1: app1}
    stores:
      cache: {resolver: consul, leaves-on-read-only: yes,
              write-rate: 10/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 1s}
    restart: null
