# Two applications that find each other through Consul, with three Consul servers.
# Save it as my-design.yaml, then run:
#   sengu faults my-design.yaml                       what happens when each part fails
#   sengu run my-design.yaml --profile evidence-2026  annual downtime
#   sengu show my-design.yaml                         all options, including assumed values
title: Services in Consul

# The site of each host.
hosts: {consul1: east, consul2: west, consul3: north, web1: east, web2: west, stock1: east, stock2: west}

# As in the configuration of your Consul agents.
consul:
  servers: [consul1, consul2, consul3]
  services:
    stock:
      http-check: {interval: 10s, timeout: 2s}

# Downtime is measured at the application `web`, which calls `stock`.
applications:
  web:
    instances: [web1, web2]
    calls: {stock: {request-rate: 50/s}}
  stock: [stock1, stock2]
