"""consul-template: renders a file from Consul's catalogue, and runs a command when it changes."""
