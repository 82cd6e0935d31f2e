"""Synthetic logs: the lines and files that the real programs would write in a trial.

listener.py         symptoms that programs notice but the trace does not record
observed_events.py  the trace, extended with these symptoms and with what peers observe
entries.py          the log lines for these events
clients.py          the errors that applications log while writes fail
background.py       routine lines that are unrelated to the outage
formats.py          the formats of syslog, the journal, Docker and Kubernetes
folder.py           the directory of log files
"""
