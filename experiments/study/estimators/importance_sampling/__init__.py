"""Incident mode: importance sampling of incidents, for means that converge slowly over years.

A simulated year spends most of its time on similar incidents. Here each incident is simulated
separately, from one quiescent state to the next (a regenerative cycle). Its start is drawn from a
*proposal distribution* that favours the incidents that dominate the metric (*failure biasing*), and
its *likelihood ratio* removes the bias. The proposals adapt while the study runs.

The method is exact if the future of a quiescent world depends only on its state: all times between
faults are exponential, nothing is scheduled by the calendar, and every incident ends. Other designs
and profiles are rejected.

The method is that of V. F. Nicola, P. Shahabuddin and M. K. Nakayama, "Techniques for fast
simulation of models of highly dependable systems", IEEE Trans. Reliability 50 (2001) 246-264.

    proposal.py            proposals for the start of an incident, mixtures and densities
    failure_biasing.py     the initial proposal
    adaptation.py          proposals learned from the incidents so far
    cycles.py              simulates streams of incidents
    martingale_control.py  a control variate for repairs that took longer than expected
    weighted_sample.py     likelihood ratios, strata, and the annual mean
    control_variates.py    a control variate from the start of an incident
    yearly_mean.py         the interval, the effective sample size, the best possible gain
    study.py               runs a study in adaptive batches
"""
