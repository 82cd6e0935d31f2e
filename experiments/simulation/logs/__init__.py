"""Synthetic logs: the lines and files that the real programs would write in a trial.

listener.py         symptoms that programs notice and the trace lacks
observed_events.py  the trace, extended with these and with the view of peers
entries.py          the log lines for these events
clients.py          the errors that applications log while writes fail
background.py       routine lines that are unrelated to the outage
formats.py          the formats of syslog, the journal, Docker and Kubernetes
folder.py           writing the files
"""
