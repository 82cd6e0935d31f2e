"""vip-manager: a virtual IP address that follows the leader of a Patroni cluster.

Its reader is in ``experiments/config_files/programs/vip_manager``.
"""
