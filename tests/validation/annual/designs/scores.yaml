hosts: {n1: east, n2: west, n3: west, g1: east}
redis: {scores: {master: n2, replicas: [n1, n3], min-replicas-to-write: 1, min-replicas-max-lag: 5s}}
sentinel: {scores: {processes: [n1, n2, n3], down-after-milliseconds: 20s}}
applications: {game: {instances: [g1], stores: [scores]}}
