"""Confidence intervals, with a method suited to each metric and bounds for unobserved events.

    interval.py          an estimate with its bounds, the type of every result
    rates.py             event rates and probabilities
    risk_shares.py       each cause's part of a risk
    shares.py            the share of months that miss an SLO
    compound_poisson.py  means of sums of outages: downtime, split brain, lost writes
    unknown_rates.py     intervals that include the uncertainty of the failure rates
    differences.py       paired differences between two designs
    means.py             other means
    quantiles.py         percentiles
    clustering.py        correlation between the years of a service life
    coincidence.py       the probability of three faults at once
    markov_chain.py      the time that a Markov chain spends in each state
    stopping.py          the sequential stopping rule for a target precision
    decision.py          the sequential test between two designs

The default confidence level is 95 %. All methods are deterministic.
"""
