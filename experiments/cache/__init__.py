"""A cache of simulated outcomes on disk. Cold, warm, damaged or absent, it gives the same results.

memoize.py       the `cached` decorator
session.py       the write buffer of this process
keys.py          hashes of designs and other arguments
codec.py         records as JSON data
fingerprint.py   a hash of the code that computes the outcomes
database.py      the SQLite file
settings.py      whether the cache is on, and where it is
"""
