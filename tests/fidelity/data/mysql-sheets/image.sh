#!/bin/bash
# The image of ../run-sheets with two versions of MariaDB and of MySQL: the older ones are installed.
# image.sh FOLDER ORCHESTRATOR   (root; ORCHESTRATOR is a checkout of percona/orchestrator with the program in it)
set -eu; R=$(realpath -m "$1")/image; next=$R/opt/next
[ -e "$R" ] || "$(dirname "$0")/../run-sheets/image.sh" "$1"
[ -e "$R/opt/mysql-8.0" ] || micromamba create -qy -p "$R/opt/mysql-8.0" -c conda-forge mysql-server=8.0
install "$2/orchestrator" "$2/resources/bin/orchestrator-client" "$R/usr/local/bin/"
cd "$(mktemp -d)"; mkdir -p older/partial
# Debian's main archive has the older MariaDB, and its security archive the newer one.
read -r newer older < <(apt-cache madison mariadb-server | awk '{print $3}' | xargs)
ours="mariadb-server mariadb-server-core mariadb-client mariadb-client-core mariadb-common libmariadb3"
apt-get -qy --download-only --no-install-recommends -o Dir::State::status="$R/var/lib/dpkg/status" \
  -o Dir::Cache::archives="$PWD/older" install $(printf "%s=$older " $ours)
mkdir -p "$R/tmp/older"; cp older/*.deb "$R/tmp/older/"
printf '#!/bin/sh\nexit 101\n' >"$R/usr/sbin/policy-rc.d"; chmod +x "$R/usr/sbin/policy-rc.d"
(cd "$next" && apt-get -q download $(printf "%s=$newer " $ours))
# Debian has no MySQL. This package only selects which of the two versions is in use.
mkdir -p made/DEBIAN made/opt
for version in 8.0:mysql-8.0 8.4:mysql; do
  ln -sfn "/opt/${version#*:}" made/opt/mysql-in-use
  printf 'Package: mysql-server\nVersion: %s\nArchitecture: all\nMaintainer: nobody\nDescription: MySQL\n' "${version%:*}" >made/DEBIAN/control
  dpkg-deb -Znone --build made "$next" >/dev/null
done
DEBIAN_FRONTEND=noninteractive unshare -n chroot "$R" sh -c 'apt-get -qy --no-install-recommends install /tmp/older/*.deb'
rm -r "$R/tmp/older" "$R/usr/sbin/policy-rc.d" "$R"/etc/systemd/system/*.target.wants/mariadb.*
(cd "$next" && dpkg-scanpackages --multiversion . >Packages)
