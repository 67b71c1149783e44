#!/usr/bin/env bash
# Follows the three-node guide in booted Debian 13 containers, with a shared folder and then with a mock of S3.
#
# @root
# @setup media package moto
# @build release
# @required
# @seconds 300
# @covers node/src/commands/setup node/cluster/src/membership/config_file.rs docs/guides/three-node-cluster.md
# @covers packaging/reelmesh.service packaging/reelmesh.sysusers packaging/postinst tests/support/guides
set -euo pipefail
umask 022

work=$(mktemp -d)
root=$work/root
cgroups=()
clean_up() {
  [ $? = 0 ] || tail -n 5 "$work"/*.log || true
  for cgroup in "${cgroups[@]}"; do find "$cgroup" -depth -type d -delete || true; done
  rm -rf --one-file-system "$work"
}
trap clean_up EXIT

# Creates a child of this script's cgroup in each hierarchy that systemd uses.
create_cgroups() {
  local controllers own mount
  while IFS=: read -r _ controllers own; do
    case $controllers in
      "") mount=$(findmnt --first-only --noheadings --output TARGET --types cgroup2) || continue ;;
      name=systemd) mount=/sys/fs/cgroup/systemd ;;
      *) continue ;;
    esac
    mkdir "$mount$own/$1" || {
      echo "SKIPPED: the containers need cgroups of their own" >&2
      exit 3
    }
    cgroups+=("$mount$own/$1")
    echo "$mount$own/$1"
  done <"/proc/$$/cgroup" >"$work/cgroups"
}
create_cgroups "reelmesh-share-$$"

PACKAGE_XZ_LEVEL=0 PACKAGE_FORMATS=deb \
  scripts/package.sh "$REELMESH" "$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)" "$work"

# The containers have no internet access, so the package's dependencies are installed in advance.
depends=$(dpkg-deb --field "$work"/*.deb Depends | sed -E 's/ *[(|][^,]*//g; s/systemd-standalone-sysusers/systemd/')
mmdebstrap --quiet --dpkgopt=force-unsafe-io --aptopt='APT::Get::Assume-Yes "true"' --variant=apt \
  --include="curl,dbus,ffmpeg,jq,mount,passwd,sudo,systemd-sysv,${depends// /}" trixie "$root"

chroot "$root" useradd --create-home --shell /bin/bash reader
chroot "$root" install -o reader -m 644 /dev/null /home/reader/.variables
echo 'reader ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/reader"
cp "$work"/*.deb "$root/home/reader/"
install tests/support/guides/shims/reader.sh "$root/usr/local/bin/reader"

rm -f "$root/etc/resolv.conf"
echo '127.0.0.1 localhost' >"$root/etc/hosts"
for number in 1 2 3 4; do echo "10.0.0.$number node-$number.studio.example node-$number"; done >>"$root/etc/hosts"
mkdir -p "$root/etc/systemd/system/reelmesh.service.d"
printf '[Service]\nEnvironment=REELMESH_TEST_SHARED_MACHINE=1\n' >"$root/etc/systemd/system/reelmesh.service.d/test.conf"

node tests/system/guides.mjs "$REELMESH" --guide three-node-cluster --containers "$work"

create_cgroups "reelmesh-bucket-$$"
node tests/system/guides.mjs "$REELMESH" --guide three-node-cluster --containers "$work" --bucket
