title: A Redis pair without Sentinel, named in the hosts file
hosts: {a: east, b: west, w1: east, w2: west}
redis: {cache: [a, b]}
hosts-file: {entries: {cache: [a]}}
applications: {web: {instances: [w1, w2], stores: {cache: {resolver: system}}}}
