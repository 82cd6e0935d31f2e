"""dnsmasq: serves the hosts file as read at its start, and forwards Consul's domain."""
