hosts: {g-web1: room-a, z-web2: room-b, orders1: room-c}
network: {sites: rooms, between-sites: 0.5ms}
redis:
  orders:
    master: z-web2
    replicas: [orders1]
    appendonly: true
applications:
  web:
    instances: [z-web2, g-web1]
    stores:
      orders: {resolver: hosts, read-timeout: 5s}
