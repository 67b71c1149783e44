#!/usr/bin/env bash
# Follows the three-node guide in booted Debian 13 containers: without shared storage, with a shared folder, and with
# a mock of S3.
#
# @root
# @setup media package moto
# @build release
# @required
# @seconds 250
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
create_cgroups "reelmesh-disk-$$"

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

guide=docs/guides/three-node-cluster.md

# follow NAME [OPTION...]: follows the version of the guide in $work/NAME.md.
follow() {
  local name
  name=$(realpath --relative-to=docs/guides "$work")/$1
  node tests/system/guides.mjs "$REELMESH" --guide "$name" --containers "$work" "${@:2}"
}

# The guide stops the origin's node, and loads a video and its proxy from the others. The containers always mount the
# share, so check that it stays unused.
cat "$guide" - >"$work/disk.md" <<'END'
<!-- test: run sudo test -d /var/lib/reelmesh/origin/hls -->
<!-- test: on node-2 node-3 -->
<!-- test: run sudo test ! -e /var/lib/reelmesh/origin; test -z "$(ls -A /mnt/reelmesh)" -->
END
# With no --origin to replace, --bucket only skips the checks of `setup` that need a share.
follow disk --bucket

# With shared storage there are no second copies, and a new video becomes ready while node-1 is down.
sed -e 's|reelmesh setup --admin|reelmesh setup --origin /mnt/reelmesh --admin|' \
  -e '/^Rendered files are stored on/d' -e '/second_copies_bytes/d' \
  -e 's|^reelmesh upload trailer|reelmesh upload --wait trailer|' "$guide" >"$work/shared.md"
grep -q -e '--origin /mnt/reelmesh' "$work/shared.md"

create_cgroups "reelmesh-share-$$"
follow shared

create_cgroups "reelmesh-bucket-$$"
follow shared --bucket
