"""An output keeps the mode of its file, follows a link, and refuses a write-protected file."""

import subprocess
import sys
from pathlib import Path

table, link = Path("table.csv"), Path("link.csv")
table.write_text("old\n")
link.symlink_to(table)


def write(mode):
    table.chmod(mode)
    words = ["inject", "../../0.7.0/designs/lone.yaml", "--fault", "down r1 at 60s for 1min", "--csv", link]
    return subprocess.run([sys.executable, "-m", "sengu", *words], capture_output=True, check=False).returncode


assert write(0o400) == 2 and table.read_text() == "old\n"
assert write(0o600) == 0 and "," in table.read_text()
assert link.is_symlink() and table.stat().st_mode & 0o777 == 0o600
