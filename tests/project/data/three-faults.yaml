title: Three faults
faults:
  host-crash: {fault: down, on: hosts, mtbf: 2y, mttr: 20min}
  host-hang: {fault: hang, on: hosts, mtbf: 2y, mttr: 40s}
  server-crash: {fault: kill, on: stores, mtbf: 5y}
people: {crew: 1, acknowledge: 5min, fix: 30min, restart: 2min, manual-failover: 10min}
