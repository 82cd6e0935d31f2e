"""The assessment of a design: one record, which `sengu FILE`, the review and the board render.

request          the design, the profile and the options
assessment       `Assessment`, the record, with its public members
computation      fills it in
stage            how far that has got
cached_results   the form in which the cache holds it
steps_scorecard  the scorecard of today, the free steps and all steps
export           its errors, findings and steps as plain values
layouts          the first screen, and the full report of ``--all``
introduction     their first lines: the input and its rule violations
violations, brief_remarks, brief_chain, next_commands   further parts of the first screen
"""
