"""Parse the database connection settings of applications, in all common file formats.

connection.py  a connection as a directive: its driver, hosts and options
urls.py        URLs and libpq connection strings
lines.py       properties, environment and YAML files
values.py      static evaluation of Python expressions
python.py      Django and SQLAlchemy
sections.py    PgBouncer, and Rails
reading.py     format detection
"""
