"""Redis Cluster: shards of Redis servers that monitor each other and elect new masters."""
