"""Configuration files of real programs: read, placed on hosts, and checked against each other.

The meaning of a file's options and its rules are in the folder of its system: ``config.py`` and
``rules.py``. This package handles the files of all systems together.

programs.py       the registry of programs, and file type detection by content
non_config.py     files that are no configuration: logs, tables, binaries
repository.py     false matches and missed programs in a whole repository
text.py           decoding of files
reading.py        from a path to configurations
parsing.py        the own file of a program, or its template; includes.py: its includes
config.py         one configuration, and the instance that reads it
embedded.py       files and settings inside manifests and containers
processes.py      the programs that a container runs, and their settings
compose.py        Docker Compose: the container of each service; dockerfile.py: its image
scripts.py        set-up scripts: the files that they write and the containers that they run
ansible/          Ansible: the files and commands that playbooks give each host
helm.py           rendering the templates of a Helm chart; kustomize.py: overlays and patches
helm_functions.py the functions that Helm templates call
manifests.py      the documents of a Kubernetes file; workloads.py: the pods of all files
pod_containers.py the containers of a StatefulSet or Deployment; pod_clusters.py: their clusters
pod_groups.py     which workloads form a cluster; pod_names.py: the pods behind DNS names
operators.py      resources of operators, mysql_operators.py: those for MySQL
charts.py         values of well-known charts
pod_files.py      the files that their pods would have
units.py          the program that a systemd unit starts
placement.py      declared instances, reconciled with the files beside them
deployment.py     all configurations that belong together
machines.py       the names and addresses of each host
inventory.py      which program runs on which hosts; the rules and the draft both ask it
draft.py          the design that the systems build from the inventory
overlooked.py     timers in files that no reader understood
summary.py        the "Read as" line: programs, hosts and guesses
rules/            rules on the settings of several programs
from_design.py    the files that a design stands for, so that the same rules apply
"""
