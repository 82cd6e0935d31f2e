"""The decision of a comparison or a sweep: one record, which ``experiments/scorecard`` shows.

record.py              the choice, its gain, its cost and its cautions
judging.py             the choice under each profile or rate, and whether it holds under all
steps.py               the differences of each option from the reference
cautions.py            the reasons not to rely on the choice
difference_sources.py  the fault from which a gain or a cost comes
items.py               the faults behind the differences of a total
"""
