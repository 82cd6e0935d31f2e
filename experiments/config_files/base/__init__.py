"""Shared code for configuration readers: syntax tree, formats, rules and edits.

It is independent of any program. Each one has its reader and lint rules in ``programs``.

gaps.py           the parts of the input that were skipped or guessed
directives.py     the syntax tree of every configuration file
formats/          a parser for each file format
shell/            static evaluation of shell scripts
placeholders.py   placeholders, and the tags of templates
programs.py       the interface that each system's reader implements
options.py        mapping of a file's options to design keys, derived from the specs
known_options.py  the options of a program that sengu may ignore without a warning
option_values.py  conversion of option values
values.py         parsing of durations, integers and Booleans for lint rules
hosts.py          host names and IP addresses
addresses.py      listen addresses
containers.py     the image, command and environment of a container
supervision.py    whether a program restarts, starts at boot, and takes its children with it
servers.py        deduplication of the servers that several files mention
components.py     connected components, such as servers that replicate from each other
chains.py         the guess that a chain of replicas is flat
differences.py    options whose values differ between the servers of a group
groups.py         entries of the inventory: the instances of one program
local_scripts.py  scripts that were copied along with a configuration file
instructions.py   the text of a change; hook_instructions.py: that of a hook
targets.py        what a step makes true on a host, as data
places.py         the lines that decide the value of an option
findings.py       lint rules and their findings
edits.py          line edits that preserve formatting
"""
