"""Generators of the reference, example output and figures. They run without the cache on disk."""

import os

os.environ["SENGU_NO_CACHE"] = "1"
