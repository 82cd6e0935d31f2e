"""Ansible: follow the playbooks of a repository without running them, and read what each host gets.

project.py   which inventory and playbooks count, and the fallbacks without them
hosts.py     inventories: INI, YAML, Terraform templates, Vagrant groups
aliases.py   several names of one machine
sources.py   the YAML files and templates of the repository; loader.py: their YAML dialect
plays.py     plays, roles and tasks, with their conditions and loops; variables.py: what they see
modules.py   the effect of a module on the in-memory files and commands of a host
results.py   the configurations that these files and commands amount to
jinja.py     templates and expressions; filters.py: Ansible's own filters and tests
"""
