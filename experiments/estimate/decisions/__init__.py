"""The rules that decide whether a difference matters, and which design is better.

estimates.py        the annual estimates that these rules read
materiality.py      whether a difference matters, between annual figures or between trials
priorities.py       the weighted harm, under the priorities of a design
dominance.py        the advantages of each design over each other one, and which are decisive
lead.py             the leader of a comparison, and each design's gaps to the first
recommendation.py   the rule that recommends a design
"""
