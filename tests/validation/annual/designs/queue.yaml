hosts: {q1: east, q2: west, w1: east, w2: west}
redis: {jobs: {master: q1, replicas: [q2]}}
sentinel: {jobs: {processes: [q1, w1, w2], down-after-milliseconds: 3s}}
applications: {worker: {instances: [w1, w2], stores: [jobs]}}
