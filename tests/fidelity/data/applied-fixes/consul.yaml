hosts: {api1: site1, api2: site2, consul1: site1, consul2: site2, consul3: site3, web1: site1, web2: site2}
network: {within-site: 0.25ms, between-sites: 5ms}
consul:
  version: 1.7.3
  servers: [consul1, consul2, consul3]
  dns-config: {allow-stale: no}
  services:
    api: {of: api, http-check: {name: api-alive, interval: 30s, timeout: 5s}}
applications:
  app:
    instances: [web1, web2]
    calls:
      api: {resolver: consul, request-rate: 10/s}
  api: {instances: [api1, api2], traffic: internal}
