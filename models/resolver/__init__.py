"""Name resolution: glibc, nscd, and runtimes that cache answers.

The text of its fixes is in ``experiments/config_files/programs/resolver``.
"""
