title: A master, a replica and mysqlfailover
hosts:
  a: {site: lan, boot: 30s}
  b: {site: lan, boot: 30s}
  k: {site: lan, boot: 30s}
network:
  within-site: 50us
mysql:
  db: {version: "5.7", gtid-mode: yes, master: a, slaves: [b], io-thread-lag: 2ms, sql-thread-lag: 2ms, restart: null}
mysqlfailover:
  monitor: {of: db, host: k, version: "1.6.5", daemon: yes, master: a, slaves: [b], restart: null}
applications:
  app:
    instances: {writer: k}
    stores:
      db: {resolver: fixed, write-rate: 10/s, connect-timeout: 2s, read-timeout: 5s, retry-interval: 500ms}
    restart: null
