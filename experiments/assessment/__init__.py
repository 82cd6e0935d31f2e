"""The assessment: the verdict on a design and its findings, from its outcomes and its estimate.

``assess.py`` is the entry, and ``analysis.py`` chooses and ranks the findings.
"""
