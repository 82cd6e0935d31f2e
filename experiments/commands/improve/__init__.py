"""Propose design changes, and simulate the benefit and cost of each.

question.py   `sengu.improve` and its command
answer.py     the result, as text and JSON
variant.py    a changed design and its annual harm
search.py     estimates and ranks the changes
wording.py    the sentences and the table
"""
