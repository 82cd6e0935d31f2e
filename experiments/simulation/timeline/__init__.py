"""The timeline of an incident: the true state, each program's view, DNS names and the service."""
