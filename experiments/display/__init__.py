"""Output to a terminal, a pipe or Jupyter. It knows no record.

rendering.py      tables for a terminal, and as HTML for Jupyter
number_table.py   tables of estimates; wrapping.py: lines that keep a number with its unit
compact_table.py  a table without rules
fields.py         labelled fields; markdown.py: escaping for Markdown
hints.py          rewords command-line hints for Python
progress.py       progress bars, time estimates and early output
stages.py         the `Reporter` of commands: a stage in place of a progress bar
provisional.py    provisional results below a progress bar
terminal.py       transient displays, and lines that wrap between words
"""
