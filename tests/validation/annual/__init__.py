"""The annual estimate against whole years: `python -m tests.validation.annual`."""
