"""List and replay the incidents of a study, and reduce them to the faults that cause them.

listing       the worst incidents of a study, and lookup by id
whole_years   finds or simulates the years that have them
stored_run    simulates the run of a stored incident again
replaying     an incident event by event: Replay
shrinking     a minimal set of faults that still causes the incident: Shrunk
post_mortem   the incident as a Markdown report
figure        the incident as a timeline
"""
