"""vip-manager: a virtual IP address that follows the leader of a Patroni cluster."""
