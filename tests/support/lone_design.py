"""The smallest design: one Redis server without a replica."""

LONE = """
title: A Redis by itself
hosts:
  a: {site: lan, boot: 30s}
network: {within-site: 50us}
redis:
  foo: {save: "", master: a, restart: null}
applications:
  app:
    instances: {writer: a}
    traffic: internal
    stores:
      foo:
        resolver: fixed
        write-rate: 100/s
        connect-timeout: 1s
        read-timeout: 15s
        retry-interval: 1s
    restart: null
"""
