#!/bin/bash
# The image of ../planned-real with newer packages for its hosts: the same ones, under a higher version.
# image.sh FOLDER   (root; needs mmdebstrap, dpkg-dev)
set -eu; R=$(realpath -m "$1")/image; next=$R/opt/next
[ -e "$R" ] || "$(dirname "$0")/../planned-real/image.sh" "$1"
[ -e "$R/opt/mysql" ] || micromamba create -qy -p "$R/opt/mysql" -c conda-forge mysql-server=8.4.2
mkdir -p "$next"; cd "$(mktemp -d)"
apt-get -q download patroni postgresql-15 etcd-server haproxy keepalived redis-server redis-sentinel redis-tools
for package in *.deb; do
  dpkg-deb --raw-extract "$package" made
  version=$(sed -n 's/^Version: //p' made/DEBIAN/control)
  # Redis requires redis-tools of exactly the same version, so the dependencies change too.
  sed -i "s/${version//./\\.}/&+next/" made/DEBIAN/control
  dpkg-deb -Znone --build made "$next" >/dev/null
  rm -r made
done
# Debian 12 has no Consul. Like HashiCorp's package, this one does not restart the service.
[ -e "$R/opt/consul" ] || micromamba create -qy -p "$R/opt/consul" -c conda-forge consul=1.7.3
mkdir -p made/DEBIAN made/usr/bin; ln -s /opt/consul/bin/consul made/usr/bin/consul
for version in 1.7.3 1.7.3+next; do
  printf 'Package: consul\nVersion: %s\nArchitecture: all\nMaintainer: nobody\nDescription: Consul\n' $version >made/DEBIAN/control
  dpkg-deb -Znone --build made "$next" >/dev/null
done
chroot "$R" dpkg --install /opt/next/consul_1.7.3_all.deb
(cd "$next" && dpkg-scanpackages --multiversion . >Packages)
echo 'deb [trusted=yes] file:/opt/next ./' >"$R/etc/apt/sources.list.d/next.list"
