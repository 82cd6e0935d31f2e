"""Parallel work: local processes, a Dask cluster, and their interruption.

worker_map.py      an ordered parallel map; command_scope.py: the maps of a command share workers
process_map.py     that map on local processes; worker_process.py: one of them
pool.py            local executors, whose futures a study awaits like those of Dask
dask_cluster.py    the Dask executor
container.py       the CPU and memory limits of a container
interruption.py    defers Ctrl-C, SIGTERM and SIGHUP to safe points
safe_path.py       keeps the current directory off a worker's search path
pace.py            estimates the remaining time
"""
