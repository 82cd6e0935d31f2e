"""MySQL 5.6 to 8.4: GTID replication, semi-sync, crash recovery and lost writes.

Source: the MySQL Reference Manuals (server system variables, replication options, GTIDs and
semisynchronous replication), and the bugs and worklogs cited in the code.

Its reader is in ``experiments/config_files/programs/mysql``.
"""
