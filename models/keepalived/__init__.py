"""keepalived: a virtual IP address that moves between hosts by VRRP."""
