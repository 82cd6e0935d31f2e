"""The cache can be moved and turned off, and changes no result. Its file's name and format are not promised."""

import os
import subprocess
import sys
from pathlib import Path

import sengu

design, profile = "../../0.7.0/designs/lone.yaml", "../../0.8.0/designs/crashes.yaml"
os.environ.pop("SENGU_NO_CACHE", None)


def run(folder, *options, **variables):
    """The JSON, and whether the folder has a file afterwards."""
    words = [sys.executable, "-m", "sengu", "run", design, "--profile", profile, "--workers", "1", "--json", *options]
    printed = subprocess.check_output(words, env={**os.environ, "SENGU_CACHE_DIR": folder, **variables})
    return printed, any(Path(folder).glob("*"))


plain, is_written = run("by-flag", "--no-cache")
assert not is_written
assert run("by-variable", SENGU_NO_CACHE="1") == (plain, False)
assert run("kept") == run("kept") == (plain, True)

os.environ["SENGU_CACHE_DIR"] = "after-import"
sengu.run(design, profile, workers=1)
assert any(Path("after-import").glob("*"))
