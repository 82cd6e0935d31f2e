"""Parsers of configuration formats: each turns a text into a tree of directives.

lines.py      one directive per line
sections.py   formats with sections, such as INI
unit_files.py systemd's units, and the lines that it ignores
persisted.py  the variables saved by MySQL's ``SET PERSIST``
hcl.py        HCL and JSON
mappings.py   YAML, parsed to directives
yaml_1_1.py   YAML 1.1, parsed to Python values for Ansible and Helm

A format that only one program uses is in that system's package.
"""
