"""The layer that all commands share, and the public classes of `import sengu`.

question.py        the decorator that makes a function both public and a command
argument_types.py  argument types, from which the command line derives its options
arguments.py       argument parsing and validation
annual_table.py    an annual estimate as text; year_table.py: the table of an average year
estimate_json.py   the JSON of annual estimates
answer.py          base classes of results; annual_results.py: of those with annual figures
edited_file.py     a user's design file with some edits, for ``show --short`` and ``--save``
cache_keys.py      the cache keys of whole answers
fields.py          labelled fields for a terminal
outputs.py         output files and directories, and the overwrite guard
default_outputs.py protects the files whose names the user did not choose
display.py         tables for a terminal, and as HTML for Jupyter
hints.py           rewords command-line hints for Python
markdown.py        escaping and tables for Markdown
progress.py        progress bars, time estimates and early output
interim_means.py   the means of finished points, below the progress bar
provisional.py     provisional results below a progress bar
stages.py          the `Reporter` of commands: a stage in place of a progress bar
terminal.py        transient displays, and lines that wrap between words

designs.py         `Design` and `Profile`: loading, and copies with overrides
distributions.py   SciPy distributions and series of Timedeltas, as values of a file
configs.py         static checks of configuration files, and designs drafted from them
design_input.py    the input of a command: a design or configuration files, and a profile
profile_choice.py  the profile of a command that was given none
saving.py          saves a design with all steps
profile_targets.py  fits one profile to designs with different sites and hosts
added_targets.py   gives what the advice adds the faults of the parts that it copies
prices.py          the cost of a host and of a minute of downtime
provenance.py      reports the values that were read from files or assumed
client_paths.py    how applications find their masters, as lines and as JSON rows
evidence.py        the models that a result depends on, and their levels of evidence

planning.py        builds a study from arguments
studies.py         runs, resumes or extends a study
latent_faults.py   names the latent faults that nobody notices before a failover
missing_operators.py     warns about a profile in which no operator is on call
"""
