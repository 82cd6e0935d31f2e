"""`--save` writes a changed design, and never replaces its input."""

import subprocess
import sys
from pathlib import Path

import sengu

small, crashes = Path("../../0.11.0/designs/small.yaml"), "../../0.8.0/designs/crashes.yaml"
before = small.read_bytes()


def save(to):
    words = ["-m", "sengu", small, crashes, "--workers", "1", "--save", to]
    return subprocess.run([sys.executable, *words], capture_output=True, check=False).returncode


assert save(small) == 2 and small.read_bytes() == before
assert save("improved.yaml") == 0
assert sengu.design("improved.yaml").spec.applications != sengu.design(small).spec.applications
