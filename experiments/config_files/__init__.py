"""Read, check and edit the configuration files of real programs.

base/        file formats, the shell, and the types of rules and findings
programs/    a package for each program: its reader, lint rules and the text of its fixes
assembly/    all files together: hosts, containers, playbooks, and the draft of a design
inputs/      the files and directories of a command line, and the design that is drafted from them

``blocking_errors.py`` has the errors that outrank a simulation.
"""
