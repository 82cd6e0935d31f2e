"""An output to /dev/stdout is appended to the log that the caller opened."""

import subprocess
import sys
from pathlib import Path

log = Path("job.log")
log.write_text("earlier\n")
words = ["inject", "../../0.7.0/designs/lone.yaml", "--fault", "down r1 at 60s for 1min", "--csv", "/dev/stdout"]
with log.open("a") as stream:
    subprocess.run([sys.executable, "-m", "sengu", *words], stdout=stream, check=True)

assert log.read_text().startswith("earlier\n") and "trial,down_s," in log.read_text()
