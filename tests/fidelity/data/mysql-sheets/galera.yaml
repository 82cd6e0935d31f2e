title: galera
hosts: [db1, db2, db3, lb1, app1]
galera: {shop: [db1, db2, db3]}
haproxy:
  lb: {hosts: [lb1], timeout-connect: 4s, listen: {shop: {backup: [db2, db3], check: httpchk, on-marked-down: shutdown-sessions}}}
applications:
  app: {instances: [app1], stores: {shop: {write-rate: 20/s, retry-interval: 50ms}}}
