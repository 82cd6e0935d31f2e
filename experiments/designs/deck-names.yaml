title: Two applications that find each other through hosts files
description: >-
  Two instances of one application call another of three instances by the name that consul-template
  writes into /etc/hosts (slides 83 to 88 and 101). The first line always wins: one backend carries
  all, and when it fails, the next one does.
# From the talk: the template, "service dnsmasq restart", the nodes and addresses of slide 87, and
# that the first match wins (slide 101). Assumed: the init system (CentOS 6, as chkconfig in the
# author's posts suggests), the call graph, the rates, and that one backend can carry the whole load.
# With a capacity of 60/s it cannot, and the load moves to the next backend every 25 s. A year then
# takes an hour to simulate, so simulate a day.
hosts:
  bar-app01: {site: east, boot: 2min, address: 192.0.2.21/24}
  bar-app02: {site: west, boot: 2min, address: 192.0.2.22/24}
  foo-app01: {site: east, boot: 2min, address: 192.0.2.11/24}
  foo-app02: {site: west, boot: 2min, address: 192.0.2.12/24}
  foo-app03: {site: east, boot: 2min, address: 192.0.2.13/24}
  consul01: {site: east, boot: 2min}
  consul02: {site: west, boot: 2min}
  consul03: {site: east, boot: 2min}
network:
  within-site: 0.25ms
  between-sites: 5ms
  tcp-syn-linear-timeouts: 0
consul:
  version: 0.5.2
  servers: [consul01, consul02, consul03]
  restart: 30s
  services:
    foo-app:
      of: foo-app
      http-check: {name: foo-app-http, interval: 10s, timeout: 5s, latency: 20ms}
names:
  consul-template: {version: "0.10", restart: 30s}
  dnsmasq: {init: rhel, restart: 30s}
  resolver: {multi: no}
applications:
  bar-app:
    instances: {bar1: bar-app01, bar2: bar-app02}
    calls:
      foo-app: {resolver: system, request-rate: 40/s}
    restart: 30s
  foo-app:
    instances: {foo1: foo-app01, foo2: foo-app02, foo3: foo-app03}
    traffic: internal
    capacity: 100/s
    restart: 30s
operator:
  alert-after: 2min
  restore-redundancy: null
