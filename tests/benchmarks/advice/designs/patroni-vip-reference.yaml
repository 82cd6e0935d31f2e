# Buys one host, for a second application instance. The total write rate stays 12/s.
title: A Patroni pair with vip-manager, three etcd members and two application servers
hosts: [app1, app2, pg1, pg2, backup]
postgresql:
  tickets: [pg1, pg2]
patroni:
  tickets:
    synchronous-mode: yes
    failsafe-mode: yes
    postgresql: {use-pg-rewind: yes}
    watchdog: {device: /dev/watchdog}
    restart: 100ms
etcd: [pg1, pg2, backup]
vip-manager:
  db-vip: {hosts: [pg1, pg2], trigger-key: /service/tickets/leader, dcs-endpoints: [pg1, pg2, backup]}
applications:
  helpdesk:
    instances: [app1, app2]
    stores:
      tickets: {resolver: vip-manager, client: sqlalchemy, write-rate: 6/s, connect-timeout: 2s, read-timeout: 10s, tcp-user-timeout: 10s, max-lifetime: 5min, leaves-on-read-only: yes}
