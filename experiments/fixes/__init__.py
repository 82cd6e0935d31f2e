"""The search for changes that improve a design.

``plan.py`` runs the search, stage by stage; start there. ``cached_plan.py`` adds the effects of its
steps, and ``advice.py`` is the entry. ``assessment.py`` judges the unchanged design.
``docs/reference/search.md`` has the method.
"""
