"""ProxySQL in front of MySQL or Galera: monitors the servers, and routes writes to the writers.

Source: ``lib/MySQL_Monitor.cpp`` and ``lib/MySQL_HostGroups_Manager.cpp`` of sysown/proxysql 2.7.

Its reader is in ``experiments/config_files/programs/proxysql``.
"""
