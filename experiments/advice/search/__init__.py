"""The parts of the search for steps, which ``plan.py`` runs: the recipe, and the forward passes."""
