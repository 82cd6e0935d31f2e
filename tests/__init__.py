"""Tests, benchmarks and campaigns. They and their subprocesses run without the cache on disk.

They patch models and measure work, so an earlier outcome must never stand in for a simulation.
"""

import os

os.environ["SENGU_NO_CACHE"] = "1"
