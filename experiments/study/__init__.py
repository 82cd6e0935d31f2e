"""Studies of whole years: their plan, their execution in chunks, their storage and resumption.

plan.py            `Study` and `StudyPoint`, and their division into chunks
precision.py       precision targets; decision.py: the goal of ranking designs
stopping.py        interim checks against a goal
rare_causes.py     detects samples that are too small for a rare fault
lasting_choices.py allows for random choices that last a service life
execution.py       `run_study` and `resume_study`; chunk_work.py: the task of a worker
growth.py          adds years to a complete study
storage.py         the life cycle of a study's directory
claiming.py        checks that a study may be written to a directory
stored_specs.py    continues a study after a release has extended a shipped design or profile
spec_json.py       the study's inputs; serialization.py: its designs and profiles
chunk_files.py     the finished chunks of an unfinished study
stored_years.py    the tables and summaries of a complete study
saved_years.py     those in a directory that may lose them; study_directory.py: refers to it
version_check.py   whether this version reproduces stored results
"""
