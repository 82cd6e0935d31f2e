"""Studies of many simulated years: planning, chunked execution, storage and resumption.

plan            Study and StudyPoint, and their division into chunks
precision       precision targets; decision: the goal of ranking designs
stopping        interim checks against a goal
annual_goal     the same for the annual model
rare_causes     detects samples that are too small for a rare fault
frequent_faults detects faults that are too frequent to simulate
size_limit      refuses a design that is too large for an annual estimate
annual_tables   estimate_study: the annual model, and its fallback to whole years
annual_study    estimate_year: the same for one design
execution       run_study and resume_study
growth          adds years to a complete study
chunk_work      the task that a worker runs
container       the CPU and memory limits of a container
workers         local executors; dask_cluster: the Dask executor
pace            estimates the remaining time
worker_map      an ordered parallel map; command_scope: the maps of a command share their workers
process_map     that map on local processes; worker_process: one of them
interruption    defers Ctrl-C, SIGTERM and SIGHUP to safe points
storage         the life cycle of a study's directory
claiming        checks that a study may be written to a directory
stored_specs    continues a study after a release has extended a shipped design or profile
spec_json       spec.json, the study's inputs; serialization: its designs and profiles
chunk_files     the finished chunks of an unfinished study
stored_years    StoredYears: the tables and summaries of a complete study
swept_parts     the stores and hosts that a sweep touches; failover_outages: trials of their loss
losses          the hosts and sites whose loss a design survives
context         what an answer needs beyond the tables, such as a sweep's current values
result          StudyResult: the estimates of a study, with its years and its context
version         sengu's version; version_check: whether it reproduces stored results
errors          the exceptions
"""
