"""Configuration files on the command line: directories, drafted designs and reports.

file_set.py       the files of a command line, classified; walk.py: listing directories
compose_projects.py  which Compose files form one project
drafts/           designs drafted from them
templates/        example designs, for users without files
reports.py        findings as text, JSON and GitHub annotations
"""
