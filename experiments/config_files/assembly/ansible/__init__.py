"""Ansible: evaluate playbooks without running them, and read the files that each host gets.

project.py   choosing the inventory and playbooks, and fallbacks if there are none
hosts.py     inventories: INI, YAML, Terraform templates, Vagrant groups
aliases.py   several names of one machine
sources.py   the YAML files and templates of the repository
task_gaps.py the keywords and modules that are evaluated or harmless
plays.py     plays, roles and tasks, with their conditions and loops; variables.py: their variables
modules.py   the effect of a module on the in-memory files and commands of a host
services.py  the units that tasks disable
results.py   the configurations that result from these files and commands
jinja.py     templates and expressions; filters.py: Ansible's own filters and tests
sandbox.py   limits on the time and memory of templates
"""
