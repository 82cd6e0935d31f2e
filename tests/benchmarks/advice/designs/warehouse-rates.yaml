title: Assumed rates of a plant and an office
faults:
  host-crash: {fault: down, on: hosts, mtbf: 1.5y, mttr: 90min}
  mysqld-crash: {fault: kill, on: mysql, mtbf: 2y}
  vpn-cut: {fault: cut, on: site-paths, mtbf: 60d, mttr: 5min}
  power-cut: {fault: down, on: sites, mtbf: 5y, mttr: 1h}
people: {acknowledge: 10min}
