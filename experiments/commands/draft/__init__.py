"""Draft a design from configuration files, or print a template."""
