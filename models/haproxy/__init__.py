"""HAProxy: a proxy that routes clients to the servers that pass its health checks."""
