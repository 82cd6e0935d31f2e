"""The records as sentences, tables and JSON.

estimates/   annual figures, rankings, and the notes on their assumptions
outcomes/    single faults and findings
advice/      the steps

``provenance.py`` says how a design was drafted, and ``evidence.py`` how well its models are tested.
``parameter_names.py`` names settings in words, and ``design_differences.py`` what differs between
two designs.
"""
