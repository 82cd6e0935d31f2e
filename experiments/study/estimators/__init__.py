"""Rare-event estimators.

incident_mode.py  the annual model with a given sample size: `sengu run --estimator incident`
splitting/        multilevel splitting of years: `sengu run --estimator splitting`
tables.py         the tables that both print
"""
