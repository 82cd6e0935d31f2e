hosts: {r1: east, r2: east, r3: west, w1: east, w2: west}
redis: {quotes: {master: r1, replicas: [r2, r3]}}
sentinel: {quotes: {processes: [r1, r3, w2], down-after-milliseconds: 15s}}
applications: {desk: {instances: [w1, w2], stores: [quotes]}}
