# The design of the README, at the write rate of the lab.
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: {shop: {write-rate: 10/s}}}}
