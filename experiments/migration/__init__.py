"""Migration: convert what earlier versions stored to today's format, in memory.

The reader of each file of a study passes its contents through this package, and no other package
knows a version or a format. Nothing here opens a file, so a conversion cannot change a study.

document.py      ``spec.json``, and the number of the format
design.py        the designs in it, and design files
operators.py     their operators, who knew no disaster recovery before format 13
stopping.py      the stopping rule in ``spec.json`` and ``complete.json``
tables.py        the tables of whole years, in Parquet files and in chunks
annual_tables.py the files in ``annual/``
context.py       ``study-context.json``; incident_cells.py: the incidents of its scorecard
effects.py       ``sensitivity.csv``
known_errors.py  warnings about wrong or missing figures, which no conversion can repair
"""
