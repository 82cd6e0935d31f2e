"""Directories of the checkout that tests read."""

from pathlib import Path

ROOT = Path(__file__).parents[2]
TESTS = ROOT / "tests"
STORED_STUDIES = TESTS / "compatibility/studies"
STORED_FILES = TESTS / "compatibility/files"
CONFIGURATIONS = TESTS / "compatibility/configurations"
