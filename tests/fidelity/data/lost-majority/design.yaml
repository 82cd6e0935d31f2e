# Two of three etcd members share the primary's site.
hosts: {pg1: east, ops: east, pg2: west}
postgresql: {orders: [pg1, pg2]}
patroni: {orders: {postgresql: {use_pg_rewind: true}}}
etcd: {members: [pg1, ops, pg2]}
applications: {web: {instances: [pg1, pg2], stores: [orders]}}
