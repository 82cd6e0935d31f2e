"""Rare-event estimators.

importance_sampling/  importance sampling of incidents: `sengu run --estimator incident`
splitting/            multilevel splitting of years: `sengu run --estimator splitting`
tables.py             the tables that both print
"""
