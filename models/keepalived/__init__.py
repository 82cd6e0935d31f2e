"""keepalived: a virtual IP address that moves between hosts by VRRP.

Its reader is in ``experiments/config_files/programs/keepalived``.
"""
