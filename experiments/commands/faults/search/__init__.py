"""Fault search: the shortest chain of faults that causes split brain, lost writes or an outage.

Like lineage-driven fault injection (Alvaro, Rosen and Hellerstein, SIGMOD 2015), the search attacks
what a good outcome depends on. It has no proof trees and no solver: it reads those dependencies
(the master, and the replicas that have its writes) from the simulated state. It is therefore
incomplete, and an empty result reports what was searched, never that a design is safe.

chain.py       a chain: a sequence of timed faults
goals.py       the harms that can be searched for, and their thresholds
space.py       the faults and durations that a design allows
states.py      the abstract states that a trial passes through
experiment.py  runs a chain, starting from a checkpoint of the steady state
frontier.py    the states seen so far; chooses the next chain
explore.py     the search loop
shrinking.py   minimises a harmful chain, and names its mechanism
window.py      the time window of the last fault
rate.py        the annual rate of a chain under a profile
story.py       a short timeline of a chain
answer.py      the result, as text and as JSON
preview.py     a short search for any harm, for `sengu FILE` and the review page
command.py     the arguments of ``--find``
"""
