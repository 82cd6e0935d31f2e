"""MySQL Group Replication in single-primary mode, as in an InnoDB Cluster.

Source: ``plugin/group_replication`` of MySQL 8.0 and 8.4, including its communication layer XCom in
``libmysqlgcs``, and 123 failures of real groups (``tests/fidelity/data/mysql-group``).

Its reader is in ``experiments/config_files/programs/group_replication``.
"""
