"""The configuration of etcd: its reader and the text of fixes."""
