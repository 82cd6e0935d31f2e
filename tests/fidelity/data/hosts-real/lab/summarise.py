"""Usage: summarise.py TRIAL.csv... > trials.csv"""

import csv
import sys
from collections import defaultdict
from statistics import median

from scenarios import length_s


def seconds(rows):
    """Return the total length of the 2 s intervals in which one of these requests was sent."""
    return 2 * len({row["sent_s"] // 2 for row in rows})


def summarise(scenario, rows):
    before = [row for row in rows if row["sent_s"] < 0]
    baseline = median(row["latency_s"] for row in before)
    rows = [row for row in rows if row["sent_s"] >= 0]
    failed = [row for row in rows if not row["ok"]]
    added = [max(0, row["latency_s"] - baseline) for row in rows if row["ok"]]
    slow = [row for row in rows if row["ok"] and row["latency_s"] - baseline > 1]
    last = [row["result"] for row in rows if row["sent_s"] >= length_s(scenario) - 9]
    from_a = [row["sent_s"] for row in rows if row["result"] == "a"]
    return {
        "baseline_s": round(baseline, 3),
        "failed_before": sum(not row["ok"] for row in before),
        "requests": len(rows),
        "failed": len(failed),
        "slow": len(slow),
        "failing_s": seconds(failed),
        "slow_s": seconds(failed + slow) - seconds(failed),
        "added_median_s": round(median(added), 2) if added else "",
        "added_max_s": round(max(added), 2) if added else "",
        **{f"share_{letter}": round(last.count(letter) / len(last), 2) for letter in "abc"},
        "first_from_a_s": min(from_a, default=""),
        "last_from_a_s": max(from_a, default=""),
    }


groups = defaultdict(list)
for trial, path in enumerate(sys.argv[1:], 1):
    with open(path) as file:
        for row in csv.DictReader(file):
            row |= {key: float(row[key] or "inf") for key in ("sent_s", "latency_s")}
            row["ok"] = row["result"] in ("a", "b", "c")
            groups[row["scenario"], row["caller"], trial].append(row)
table = [
    dict(zip(("scenario", "caller", "trial"), key)) | summarise(key[0], rows)
    for key, rows in sorted(groups.items())
]
writer = csv.DictWriter(sys.stdout, table[0], lineterminator="\n")
writer.writeheader()
writer.writerows(table)
