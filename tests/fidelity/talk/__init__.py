"""Scenarios for the failures that kenjiskywalker's talk (YAPC::Asia Tokyo 2015) describes.

Each scenario defines the faults to inject and what to measure. ``test_talk.py`` runs them.
"""
