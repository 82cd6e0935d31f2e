#!/bin/sh
curl -X PUT -d '{"Node":"db-slave"}' localhost:8500/v1/catalog/deregister
curl -X PUT -d '{"Node":"db-master", "Address":"192.0.2.32"}' \
  localhost:8500/v1/catalog/register
curl -X PUT -d 192.0.2.32 localhost:8500/v1/kv/db-master
