hosts: {web1: east, web2: west, api1: east, api2: west, k1: east}
consul:
  servers: [k1, web1, web2]
  services: {api: {of: api, http-check: {name: api-http, interval: 20s, timeout: 5s}}}
names: {hosts: [web1, web2]}
applications:
  web: {instances: [web1, web2], calls: {api: {resolver: system}}}
  api: {instances: [api1, api2], traffic: internal}
