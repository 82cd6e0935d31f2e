"""Code shared by all commands.

question.py         the decorator that makes a function both public and a command
design_input.py     the input of a command: a design or configuration files
designs.py          several designs, loaded with their settings
profile_choice.py   the profile of a command that was given none
client_paths.py     how applications find their masters, as lines and as JSON rows
prices.py           the cost of a host and of a minute of downtime
planning.py         builds a study from arguments; studies.py runs, resumes or extends it
variations.py       reads ``--vary``; current_values.py finds the values that change nothing
fault_trials.py     tries the single faults of its designs
before_after.py     tries them without and with the steps; step_export.py: the steps as JSON
trial_figure.py     runs one trial, and draws its timeline
missing_operators.py  warns about a profile in which no operator is on call
cache_keys.py       the cache keys of whole answers
outputs.py          output files and directories, and the overwrite guard
default_outputs.py  protects the files whose names the user did not choose
edited_file.py      a user's design file with some edits; saving.py: with all steps
"""
