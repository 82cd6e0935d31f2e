"""Planned maintenance: the rolling reboot or upgrade with the least user impact, as a runbook.

question.py          `sengu.plan` and its command
answer.py            the result, as a table and as JSON
planning.py          builds a plan from the input
host_directories.py  host directories, the Linux distribution and current masters, from copied files
rollout.py           simulates one rollout
strategies.py        searches the rollout strategies
second_failures.py   single points of failure during maintenance
preparation.py       configuration changes to make beforehand
runbook.py           the steps, with their commands and health checks
command_rewriter.py  adapts commands to the user's hosts, units, files and ports
shell_quoting.py     quotes text from the user's files
markdown.py          the runbook as a checklist
"""
