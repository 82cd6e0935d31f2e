"""Lint rules that span several programs.

Rules for a single system are in that system's package. Each rule cites its source, and
``tests/validation/advice`` tests its fix with the real program.
``registry.py`` collects all rules.
"""
