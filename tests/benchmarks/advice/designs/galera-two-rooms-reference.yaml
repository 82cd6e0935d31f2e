# Buys one host at a third site, for garbd.
title: Two Galera nodes in two rooms, with an arbitrator in a third
hosts: {room-a: [web1, db1], room-b: [web2, db2], room-c: [witness]}
network: {sites: rooms, between-sites: 1ms}
galera:
  catalog: {members: [db1, db2], garbd: [witness], pc-ignore-sb: no}
haproxy:
  local:
    hosts: [web1, web2]
    listen:
      catalog-writes: {of: catalog, check: httpchk, backup: [db2], on-marked-down: shutdown-sessions}
applications:
  cms:
    instances: [web1, web2]
    stores:
      catalog: {resolver: fixed, haproxy: catalog-writes, client: pdo, write-rate: 10/s, connect-timeout: 2s, read-timeout: 10s}
