"""Compare designs: fault by fault, and over paired years (common random numbers).

`sengu.compare` and `Comparison` are in ``run``, since a comparison is the results of a run.
"""
