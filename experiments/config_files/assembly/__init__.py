"""Read the configuration files of real programs, assign them to hosts, and cross-check them.

Each program has its own reader and lint rules in ``programs``. This package handles the files of
all programs together.

programs.py       the registry of programs, and file type detection by content
non_config.py     files that are not configuration: logs, tables, empty files
repository.py     false matches and missed programs in a whole repository
text.py           decoding of files
paths.py          choosing among files by their paths
related_files.py  the scripts that a configuration runs, or that start its program
reading.py        reading one file into configurations
parsing.py        parsing of a program's file or template; includes.py: included files
config.py         one configuration, and the instance that reads it
embedded.py       files and settings inside manifests and containers
processes.py      the programs that a container runs, and their settings
compose.py        the container of each Compose service; dockerfile.py: the container's image
compose_file.py   a Compose project; compose_merge.py: merging; interpolation.py: variables
container_supervision.py  what restarts the program of a container, and what dies with it
lone_containers.py  the supervision of a file that the only container of a host mounts
scripts.py        set-up scripts: the files that they write and the containers that they run
ansible/          Ansible: the files and commands that playbooks give each host
kubernetes/       manifests, Helm charts and operators: the files that each pod would have
pod_sets.py       the sets of pods, and the choice of one cluster of each kind
units.py          the program that a systemd unit starts
drop_ins.py       merges the files of each unit; unit_supervision.py: what it restarts and kills
unit_starts.py    whether a unit starts at boot, and how long it sleeps before a restart
unit_sandbox.py   the command, hooks and read-only paths of a systemd service
placement.py      matching of declared instances with unassigned files
host_assignment.py  assigns programs to hosts, by ``--place`` or by directory
deployment.py     all configurations that belong together
machines.py       the names and addresses of each host
inventory.py      which program runs on which hosts; shared by the rules and the draft
draft.py          the design that the systems build from the inventory
comparison.py     merges the options of a group's servers, and reports their differences
supervision_options.py  the keys of the design for each program's supervisor
error_ledger.py    the lint errors that the draft does not simulate
start_failures.py  leaves programs that do not start out of the draft
overlooked.py     timers in files that no reader understood
summary.py        the "Read as" line: programs, hosts and guesses
rules/            rules on the settings of several programs
instructions.py   the steps that turn one design into another
host_steps.py     those for hosts; server_lists.py: for the addresses that other programs keep
lint.py           all rules, including the comparison of servers
from_design.py    the files equivalent to a design, so that the same rules apply
"""
