"""mysqlfailover of MySQL Utilities 1.5.3 to 1.6.5: its monitoring loop, timeouts and failover.

Source: github.com/mysql/mysql-utilities, tags release-1.5.3 and release-1.6.5. The Python files
named in this package are in ``mysql/utilities/command`` and ``mysql/utilities/common``. The tool
uses the pure-Python Connector/Python 2.0, which sets no timeout.

Its reader is in ``experiments/config_files/programs/mysqlfailover``.
"""
