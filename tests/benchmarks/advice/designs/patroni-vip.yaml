title: A Patroni pair with vip-manager and one application server
hosts: [app1, pg1, pg2, backup]
postgresql:
  tickets: [pg1, pg2]
patroni:
  tickets: {postgresql: {use-pg-rewind: no}, restart: null}
etcd: [pg1, pg2]
vip-manager:
  db-vip: {hosts: [pg1, pg2], trigger-key: /service/tickets/leader}
applications:
  helpdesk:
    instances: [app1]
    stores:
      tickets: {resolver: vip-manager, client: sqlalchemy, write-rate: 12/s}
