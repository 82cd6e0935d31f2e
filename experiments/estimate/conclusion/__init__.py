"""The decision of a comparison or a sweep: one record, which every output renders.

These compute the record, and word nothing:

    record.py              the choice, its gain, its cost and its cautions
    judging.py             the choice under each profile or rate, and whether it holds under all
    steps.py               the differences of each option from the reference
    cautions.py            the reasons not to rely on the choice

These render it, and decide nothing:

    names.py               the names of options and conditions
    facts.py               a gain, a cost or a caution as a phrase
    headline.py            the decision in one sentence, for the text and for titles
    text.py                the headline with its fields and remarks
    difference_sources.py  the faults from which a gain or a cost comes
    plain_values.py        the record as JSON
"""
