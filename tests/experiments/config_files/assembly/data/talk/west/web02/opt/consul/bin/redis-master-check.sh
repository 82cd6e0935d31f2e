#!/bin/sh
masters=$(host -W 1 master.cache.service.dc1.consul | grep -c has)
[ "$masters" -gt 1 ] && exit 2
redis-cli info | grep -q role:master || exit 2
