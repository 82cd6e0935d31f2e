"""The public classes that several commands take or return, and the arguments of their methods.

designs.py         `Design` and `Profile`: loading, and copies with overrides
configs.py         `Findings`: static checks of configuration files, and designs drafted from them
answer.py          base classes of results; annual_results.py: of those with annual figures
arguments.py       `ArgumentError`, and the parsing of arguments
argument_types.py  their types; design_types.py: those of a design and a profile
scenes.py          the short trials behind the drawings of a design
spellings.py       the command line's spellings of values, which Python accepts too
distributions.py   SciPy distributions and series of Timedeltas, as values of a file
"""
