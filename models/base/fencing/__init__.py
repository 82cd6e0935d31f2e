"""Fencing and the other named actions of failover hooks, for any failover manager."""
