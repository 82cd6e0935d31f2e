"""The configuration of dnsmasq: its reader."""
