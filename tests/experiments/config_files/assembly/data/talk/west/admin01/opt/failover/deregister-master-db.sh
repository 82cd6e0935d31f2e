#!/bin/sh
curl -X PUT -d '{"Node":"db-master"}' localhost:8500/v1/catalog/deregister
curl -X DELETE localhost:8500/v1/kv/db-master
