"""The advice: the search for the steps that improve a design.

``plan.py`` runs the search, stage by stage; start there. ``cached_plan.py`` adds the effects of its
steps, and ``advise.py`` is the entry. ``docs/reference/search.md`` has the method.
"""
