"""Compare designs: fault by fault, and over paired years (common random numbers).

`sengu.compare` is in ``run/question.py``, since a comparison delegates to the results of its run.
"""
