hosts: {r1: north, r2: south, r3: west, app1: north, app2: south}
redis: {sessions: {master: r1, replicas: [r2, r3], min-replicas-to-write: 1}}
sentinel: {sessions: {processes: [r1, r2, r3], down-after-milliseconds: 8s}}
applications: {portal: {instances: [app1, app2], stores: [sessions]}}
