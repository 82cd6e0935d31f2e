"""Static evaluation of shell scripts: their files, their commands and their exit status.

Deployments write much of their configuration in entrypoints and set-up scripts. Nothing is
executed here, and nothing is written to disk.

files.py         the files of a container or host, each line with its origin
expansion.py     quoting, parameters, arithmetic and brace expansion
conditions.py    the ``test`` builtin
probes.py        tests for whether an unknown result makes a value uncertain
utilities.py     the commands that write files: cat, echo, cp and others
sed.py           a subset of sed
control_flow.py  conditions, loops and functions, on the syntax tree of tree-sitter-bash
interpreter.py   ``Shell``: commands, redirections and the scripts that a script starts
filters.py       grep, cut, awk and other filters, exact to the byte
brackets.py      the exact status of ``[`` and ``[[``
exit_status.py   the exit status of a health check
"""
