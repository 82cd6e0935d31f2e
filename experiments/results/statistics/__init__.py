"""Confidence intervals: the method fits the metric, and what was never seen has an upper bound.

    interval.py          one number with its bounds: the form of every result
    rates.py             counts a year, and probabilities
    shares.py            how likely a month is a bad one
    compound_poisson.py  means of what comes in outages: downtime, split brain, lost writes
    unknown_rates.py     ranges that allow for rates that are not well known
    differences.py       how much more of that one design has than another in the same years
    means.py             other means
    quantiles.py         percentiles
    control_variates.py  means with the luck of the draw taken out
    clustering.py        allows for the correlation between the years of a service life
    markov_chain.py      the time that a Markov chain spends in each state
    stopping.py          when a study is precise enough to end
    decision.py          when it is decided which of two designs has less

Intervals are of 95 % by default, and none uses random numbers.
"""
