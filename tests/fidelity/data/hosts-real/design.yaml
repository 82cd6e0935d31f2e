title: One caller, and three hosts lines for one name
hosts:
  w: {site: lab, address: 192.0.2.200/24}
  a: {site: lab, address: 192.0.2.10/24}
  b: {site: lab, address: 192.0.2.11/24}
  c: {site: lab, address: 192.0.2.12/24}
hosts-file: {entries: {api: [a, b, c]}, multi: yes}
applications:
  web: {instances: [w], calls: {api: {resolver: system, request-rate: 2/s}}}
  api: {instances: [a, b, c], traffic: internal}
