"""Draft designs from configuration files. Each program's ``reader.py`` adds its block.

sites.py     the site of each host
writing.py   the draft as a YAML file with comments
build.py     converts a deployment to the text of a design
"""
