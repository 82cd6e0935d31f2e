"""Estimate a profile (MTBF and duration of each fault) from a team's own outage records.

question.py            `sengu.learn` and its command
answer.py              the result, and the steps from arguments to a profile
outage.py              the outage records that all file readers return
record_files.py        detects the format of a file
outage_tables.py       CSV and JSON from pagers, status pages and spreadsheets
columns.py             column detection
dates.py               dates and durations
host_records.py        crashes and reboots from `last`, journald and Prometheus
observation_period.py  the period that the records cover
causes.py              classifies the free-text cause of an outage
cause_keywords.py      the keyword rules for that
fault_effects.py       the number of outages that each fault causes in a design
outage_thresholds.py   the least downtime that counts as an outage
yearly_counts.py       corrects the number of outages by simulating whole years, as masters move
gamma_poisson.py       how far the absence of a cause lowers its rate
rates.py               estimates of rates and durations
profile.py             combines these into a profile
significance.py        tests whether a year was unusual
"""
