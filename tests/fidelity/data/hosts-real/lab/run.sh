#!/bin/sh
# Usage, as root: run.sh BUILD_DIRECTORY WARM_UP_SECONDS OUTPUT.csv [SCENARIO,... CALLER,...]
# Build the callers first:
#   CGO_ENABLED=0 go build -o BUILD_DIRECTORY/caller callers/caller.go
#   javac -d BUILD_DIRECTORY callers/Caller.java
# All namespaces and processes disappear when the trial ends.
set -eu
LAB_OUTSIDE_NET=$(readlink /proc/self/ns/net)
LAB_OUTSIDE_MNT=$(readlink /proc/self/ns/mnt)
export LAB_OUTSIDE_NET LAB_OUTSIDE_MNT
exec unshare --net --mount --pid --kill-child --mount-proc python3 -B "$(dirname "$0")/trial.py" "$@"
