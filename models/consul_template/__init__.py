"""consul-template: renders a file from Consul's catalogue, and runs a command when it changes.

Its reader is in ``experiments/config_files/programs/consul_template``.
"""
