"""Two designs: the drawn years, a breakdown, an SLO by the year, the paired differences, and the edited file."""

import sengu

lone = sengu.design("../../0.7.0/designs/lone.yaml")
near = lone.set("hosts.web1", "east", name="near")
print(near.short_yaml)
results = sengu.run([lone, near], "../../0.7.0/designs/two-faults.yaml", workers=1)
print(results.years.groupby("design")[["total_downtime_s", "split_brain_s", "writes_lost"]].mean().round().to_csv())
for by in ("cause", "stage"):
    print(results.breakdown(by)[["design", by, "downtime_min_per_year"]].round(2).to_csv(index=False))
print(results.check_slo(0.9999, per="year").frame["chance"].round(3).tolist())

compared = results.compare()
print(compared.differences[["metric", "design", "best", "difference", "significant"]].round(2).to_csv(index=False))
compared.figure().save("differences.svg")
