"""`sengu review`: a self-contained HTML page for a design review.

plan          the studies that a page needs, and the command that reproduces it
inputs        the arguments of that command which select the designs and profiles
review        runs them, and collects findings, scenes and fixes
sheet         the first sheet of one design: the decision, and what gets worse
sheet_scorecard  its scorecard, with the costs and the notes
included      the saved sweeps and comparisons of ``--include``
study_baseline  the differences between the baseline of such a study and a reviewed design
repeat_command  the command that repeats an outdated study
step_table    the steps, with their gain and their price
gains         the steps after which a year is estimated, and the figures that change
findings      a finding's summary and its details
shared_trials  the trials that the outcome table and the scorecard have in common
verdict       the state of one design, and the target of an SLO
choice        of several designs, the headline and the remarks of their scorecard
annual_figures  the cells of the annual tables
design_table  the table of several designs
charts        the exceedance curve, downtime against risk, and the sources of each harm
assumptions   what a reader must check before trusting the result
outcomes      the outcome table of the designs, or of one without and with its changes
avoided_findings  the flaws that the annual figures omit, and another design avoids
layouts       a design's hosts and programs, in words and as a drawing
appendix      the collapsed sections: the tables and figures of the other commands
page          renders the page from ``templates/``
"""
