title: Sentinel fails over, but nothing moves the virtual IP
hosts: {a: lab, b: lab, c: lab, w1: lab}
redis: {cache: [a, b]}
sentinel: {cache: {processes: [a, b, c]}}
address: {vip: {hosts: [a, b]}}
applications: {web: {instances: [w1], stores: {cache: {resolver: address}}}}
