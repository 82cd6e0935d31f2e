"""Configuration files on the command line: directories, drafted designs and reports.

file_set.py       classifies the files given on the command line
walk.py           lists the files in directories
compose_projects.py  which Compose files form one project
drafts/           designs drafted from configuration files
templates/        example designs, for users without files
reports.py        findings as text, JSON and GitHub annotations
"""
