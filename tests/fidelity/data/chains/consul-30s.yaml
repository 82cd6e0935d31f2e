title: The measured Redis path of the talk (Consul, consul-template, dnsmasq), checked every 30 s
hosts:
  redis1: {site: east, boot: 5s}
  redis2: {site: west, boot: 5s}
  c1: {site: east, boot: 5s}
  c2: {site: west, boot: 5s}
  c3: {site: west, boot: 5s}
  app1: {site: east, boot: 5s}
  app2: {site: west, boot: 5s}
network: {within-site: 50us, between-sites: 50us}
redis:
  cache: {version: "7.0.15", master: redis1, replicas: [redis2], appendonly: yes, appendfsync: always, restart: 1s}
sentinel:
  cache:
    version: "7.0.15"
    processes: {s1: c1, s2: c2, s3: c3}
    quorum: 2
    down-after-milliseconds: 5s
    failover-timeout: 15s
    restart: 1s
consul:
  version: 1.7.3
  servers: [c1, c2, c3]
  restart: 1s
  services:
    cache:
      of: cache
      tags: [master]
      check: {name: redis-master, interval: 30s, script: three-conditions}
names:
  hosts: [redis1, redis2, app1, app2]
  consul-template: {version: "0.39", restart: 1s}  # the lab ran 0.19.5
  dnsmasq: {init: bare, restart: null}
applications:
  web:
    instances: {web1: app1, web2: app2}
    stores:
      # The untagged name comes from the hosts file, or from DNS if the file has no line for it.
      cache: {resolver: system, lookup: cache.service.dc1.consul, leaves-on-read-only: yes,
              write-rate: 10/s, connect-timeout: 1s, read-timeout: 1s, retry-interval: 1s}
    restart: null
