"""PostgreSQL with streaming replication: commits, WAL shipping, timelines and data loss."""
