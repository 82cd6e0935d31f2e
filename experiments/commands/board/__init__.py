"""The board: an interactive web page on which a design is edited and simulated.

question.py    `sengu.board` and ``sengu board``
answer.py      the result of a board session
server.py      the loopback HTTP server and its access checks
routes.py      the handlers of the page's requests
state.py       the design file, its unsaved variants, the profile and the prices
sessions.py    the variants, rates and prices of all browser tabs, merged
view.py        the drawing of a design, its editable parts and its problems
edits.py       the page's edits (drag, add, rename, remove), applied to the design's text
simulator.py   the worker processes and the cache of their results
table.py       the table of faults, before and after a change
steps.py       the recommended steps
year.py        yearly downtime, split brain, lost writes and costs
playback.py    the frames and steps of one fault
page/          the client, as ES modules; ``main.js`` is the entry point
"""
