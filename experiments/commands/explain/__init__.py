"""Outage analysis: facts observed in real logs, reported separately from inferred causes.

question.py, answer.py  `sengu.explain` and its result; incident_report.py: one incident's report

Reading
  log_files.py          opening files; line_parser.py, timestamps.py: parsing a line
  log_scanner.py        the events in one file (log_events.py); host_names.py: the file's host
  log_merge.py          merging all files onto one clock, with time_zones.py and clock_skew.py
  log_activity.py       when each program logged anything

Observed
  client_errors.py      periods of errors in application logs
  peers.py              reports of unreachable peers
  primaries.py          the periods in which each server was primary
  interruptions.py      periods in which no write could commit; stages.py: failover steps

Inferred
  diagnosis.py          finding faults, with stated_faults.py and restarts.py
  faults.py             a fault with its hypotheses; causes.py: the kinds of cause
  incidents.py          grouping observations and faults into incidents
  simulation_check.py   dropping hypotheses that simulation contradicts, with hypotheses.py,
                        hypothesis_runner.py and inferred_design.py
  typical_outage.py     the simulated length of the outage; advice.py: settings that help

Output
  observed.py, inferred.py: sentences; post_mortem.py, timeline.py, local_time.py
"""
