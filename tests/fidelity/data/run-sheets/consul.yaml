title: The followed Consul, whose names need a leader
hosts:
  db1: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db2: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  db3: {site: lan, boot: {law: uniform, low: 8s, high: 18s}}
  lb1: {site: lan, boot: 30s}
network: {within-site: 50us}
consul: {servers: [db1, db2, db3], version: 1.19.2, restart: 100ms, dns-config: {allow-stale: no}}
applications:
  web: {instances: {web: lb1}, calls: {api: {resolver: consul}}}
  api: {instances: {api: lb1}, traffic: internal}
