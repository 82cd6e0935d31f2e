#!/usr/bin/env python3
"""Convert the raw records of lab.py to CSV, with one row per trial. README.md defines the columns.

    table.py FOLDER > trials.csv
    table.py FOLDER --outcomes > outcomes.csv
"""

import csv
import gzip
import json
import sys
from pathlib import Path

COLUMNS = "setting fault trial analysis recovers promoted gap new_source lost old_source again late".split()


def make_row(record: dict) -> dict:
    t0 = record["t0"]
    hooks = [line.split() for line in record["hooks"]]

    def find_hook(hook: str) -> list[str]:
        return next((words for words in hooks if words[1] == hook and float(words[0]) > t0), [])

    def format_hook_time(hook: str) -> str:
        return f"{float(find_hook(hook)[0]) - t0:.2f}" if find_hook(hook) else ""

    acks = [ack for ack in record["acks"] if ack[0] < record.get("again", record["ended"])]
    times = [ack[0] for ack in acks] + [record.get("again", record["ended"])]
    return {key: record[key] for key in COLUMNS[:3]} | {
        "analysis": "".join(find_hook("PreFailover")[2:]),
        "recovers": format_hook_time("PreFailover"),
        "promoted": format_hook_time("PostMasterFailover"),
        "gap": f"{max(later - one for one, later in zip(times, times[1:]) if later > t0):.2f}",
        "new_source": acks[-1][2],
        "lost": record.get("missing", ""),
        "old_source": record["left"]["a"].split()[0],
        "again": sum(words[1] == "PreFailover" for words in hooks) - 1 if "again" in record else "",
        "late": f"{record['late'][0]:.3f}",
    }


def make_outcome_row(record: dict) -> dict:
    """Return whether a second recovery ran before the first was acknowledged, and the new source's replica count."""
    recoveries = [float(line.split()[0]) for line in record["hooks"] if "PreFailover" in line]
    again, unblocked = record.get("again"), record.get("unblocked")
    return {key: record[key] for key in COLUMNS[:3]} | {
        "while_blocked": sum(again < at < unblocked for at in recoveries) if unblocked else "",
        "after_ack": next((f"{at - unblocked:.2f}" for at in recoveries if unblocked and at > unblocked), ""),
        "followers": sum(view.endswith(f"{record['acks'][-1][2]} Yes") for view in record["left"].values()),
    }


def main() -> None:
    make = make_outcome_row if "--outcomes" in sys.argv else make_row
    records = [json.loads(line) for file in Path(sys.argv[1]).glob("raw-*.jsonl.gz") for line in gzip.open(file)]
    print(sum("failed" in one for one in records), "trials failed", file=sys.stderr)
    rows = sorted((make(one) for one in records if "failed" not in one), key=lambda one: [*one.values()][:3])
    writer = csv.DictWriter(sys.stdout, [*rows[0]], lineterminator="\n")
    writer.writeheader()
    writer.writerows(rows)


if __name__ == "__main__":
    main()
