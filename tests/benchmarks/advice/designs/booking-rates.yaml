title: Assumed rates of two rented rooms
faults:
  host-crash: {fault: down, on: hosts, mtbf: 2y, mttr: 1h}
  store-crash: {fault: kill, on: stores, mtbf: 2y}
  link-cut: {fault: cut, on: site-paths, mtbf: 120d, mttr: 10min}
  site-loss: {fault: down, on: sites, mtbf: 8y, mttr: 3h}
