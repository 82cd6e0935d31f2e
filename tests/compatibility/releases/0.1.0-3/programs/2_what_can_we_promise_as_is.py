"""`2_what_can_we_promise.py`, with the stored years as they are, so that it runs to its end."""

import shutil
import warnings

import sengu

warnings.simplefilter("ignore")  # Redis 7.2.4 is newer than what was compared.
shutil.copytree("../studies/interrupted/results", "as-is", dirs_exist_ok=True)
results = sengu.resume("as-is", as_is=True, workers=1)
print(repr(results))

for one in results.promise(0.999):
    print(one.kept, one.months, one.text)
print(results.exceeds("30min", per="month").round(3).to_string(index=False))
months = results.by("month")
print(months.groupby("design")["downtime_s"].agg(["count", "max"]).round(1))
print(results.replay())
print(results.figure("ccdf", size="document").save("ccdf.pdf").name)

found = sengu.sensitivity(
    "../designs/ferry.yaml",
    profile="../designs/our-coast.yaml",
    vary={"patroni.bookings.ttl": ["20s", "60s"], "profile.people.crew": [1, 2]},
    years=4,
)
print(repr(found), found.title, sep="\n")
print(found.frame[["parameter", "at_low", "base", "at_high"]].round(1).to_string(index=False))
