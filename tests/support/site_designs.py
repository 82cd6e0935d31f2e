"""Two designs to compare: two sites with a witness, and three sites."""

from sengu.experiments.api.designs import parse_design

TWO_ROOMS = parse_design(
    """
hosts: {pg1: room-a, pg2: room-b, witness: room-b, web1: room-a, web2: room-b}
postgresql: {orders: [pg1, pg2]}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
etcd: {members: [pg1, pg2, witness]}
haproxy:
  lb:
    hosts: [web1, web2]
    listen: {orders: {of: orders, on-marked-down: shutdown-sessions}}
applications: {shop: {instances: [web1, web2], stores: [orders]}}
""",
    "two-rooms",
)
THREE_ROOMS = """
hosts: {pg1: room-a, pg2: room-b, pg3: room-c, web1: room-a, web2: room-b}
postgresql: {orders: [pg1, pg2, pg3]}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
haproxy:
  lb:
    hosts: [web1, web2]
    listen: {orders: {of: orders, on-marked-down: shutdown-sessions}}
applications: {shop: {instances: [web1, web2], stores: [orders]}}
"""
