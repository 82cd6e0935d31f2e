"""The effects of the finished steps: the findings that they reduce, and the risk that remains."""
