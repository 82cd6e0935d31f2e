"""The configuration of consul-template: its reader."""
