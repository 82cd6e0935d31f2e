title: Rare faults, with repairs that take hours
people:
  crew: 1
  acknowledge: {distribution: lognormal, median: 5min, log-sd: 0.5}
  fix: {distribution: lognormal, median: 60min, log-sd: 0.7}
  restart: {distribution: lognormal, median: 3min, log-sd: 0.5}
  manual-failover: {distribution: lognormal, median: 20min, log-sd: 0.5}
faults:
  crash: {fault: down, on: hosts, mtbf: 3y, mttr: {distribution: lognormal, median: 2h, log-sd: 1}}
  freeze: {fault: hang, on: hosts, mtbf: 3y, mttr: {distribution: lognormal, median: 30s, log-sd: 1}}
  link: {fault: cut, on: site-paths, mtbf: 2y, mttr: {distribution: lognormal, median: 3min, log-sd: 1}}
