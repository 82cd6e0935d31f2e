"""A `Conclusion` in words, which the text, the figures and JSON share.

headline.py      the decision in one sentence; text.py: with its gains, costs and remarks
facts.py         its parts as phrases; names.py: the names of options and conditions
plain_values.py  as JSON
"""
