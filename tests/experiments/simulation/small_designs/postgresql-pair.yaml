title: A PostgreSQL pair that operators fail over
hosts: {a: east, b: west, w: east}
postgresql: {pg: [a, b]}
applications: {web: {instances: [w], stores: [pg]}}
