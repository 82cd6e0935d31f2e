"""Operators: the alerts that page them, and their manual actions."""
