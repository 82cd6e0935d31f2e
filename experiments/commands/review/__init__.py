"""`sengu review`: a self-contained HTML page for a design review.

plan          the studies that a page needs, and the command that reproduces it
review        runs them, and collects findings, scenes and fixes
verdict       the title, and the sentences below it
choice        the design to take, or the trade-off
annual_figures  the tiles
design_table  the table of several designs or profiles
change_table  the annual figures of each change
charts        the exceedance curve, downtime against risk, and the sources of each harm
assumptions   what a reader must check before trusting the result
outcomes      the outcome table of the designs, or of one without and with its changes
avoided_findings  the flaws that the annual figures omit, and another design avoids
differences   a design's layout, and how it differs from another
appendix      the collapsed sections: the tables and figures of the other commands
page          renders the page from ``templates/``
"""
