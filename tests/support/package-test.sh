#!/usr/bin/env bash
# Tries the Debian package as an administrator would, in an empty Debian that it boots in a container:
# install, start, render, upgrade during a render, restart, remove, purge, install again.
# Needs root and `scripts/setup.sh package`. Ends with 3 if something was skipped.
#
#     tests/support/package-test.sh DEB [SUITE...]         by default bookworm and trixie
set -euo pipefail

say() { printf '%s %s\n' "$(date +%T)" "$*"; }
fail() { say "FAILED: $*"; exit 1; }

# What runs inside the container.
inside() {
  export HOME=/root
  local url=http://127.0.0.1:8080 pid
  main_pid() { systemctl show --property MainPID --value reelmesh; }
  active() { systemctl --quiet is-active reelmesh; }
  until_ready() {
    for _ in $(seq 300); do
      curl -fsS -o /dev/null "$url/readyz" 2>/dev/null && return
      sleep 0.2
    done
    journalctl --no-pager --lines 30 --unit reelmesh
    fail "the node is not ready after a minute; /readyz says: $(curl -sS --max-time 5 "$url/readyz" 2>&1)"
  }
  videos() { reelmesh --json ls | wc -l; }

  active && fail "the installation started the node"
  # One small rendition is quick. An upgrade must not ask about the changed file either.
  printf '[render]\nladder = [{ height = 360, video_kbps = 800 }]\n' >>/etc/reelmesh/cluster.toml
  systemctl enable --now reelmesh
  until_ready
  say "The unit starts a node."
  grep '^hls.js ' /usr/share/licenses/reelmesh/THIRD-PARTY-NOTICES >/dev/null || fail "the licence notices are missing"
  for group in render video; do
    grep '^Groups:' "/proc/$(main_pid)/status" | grep -w "$(getent group "$group" | cut -d: -f3)" >/dev/null ||
      fail "the node is not in the group $group, so it can't open a GPU"
  done
  curl -fsS "$url/" | grep '<script' >/dev/null || fail "the program was built without the page"

  reelmesh __reel /tmp/short.mp4 --seconds 1
  reelmesh upload --wait /tmp/short.mp4
  say "A video is ready."
  runuser -u reelmesh -- reelmesh doctor --config /etc/reelmesh/cluster.toml --data-dir /var/lib/reelmesh ||
    fail "doctor found a fault"

  reelmesh __reel /tmp/other.mp4 --seconds 5
  pid=$(main_pid)
  reelmesh upload /tmp/other.mp4
  until reelmesh --json jobs | grep '"running"' >/dev/null; do sleep 0.1; done
  # Halted workers make sure that the render outlasts the upgrade.
  pkill -STOP --full __worker
  dpkg --install /newer.deb
  reelmesh --json jobs | grep '"running"' >/dev/null || fail "the render was over before the upgrade"
  pkill -CONT --full __worker
  [ "$(main_pid)" = "$pid" ] || fail "the upgrade restarted the node"
  reelmesh upload --wait /tmp/other.mp4
  say "An upgrade leaves the node alone, and its render continues."
  systemctl restart reelmesh
  until_ready
  [ "$(readlink "/proc/$(main_pid)/exe")" = /usr/bin/reelmesh ] || fail "the old program still runs"
  [ "$(videos)" = 2 ] || fail "videos are missing after the upgrade"
  say "After a restart the new program has both videos."

  apt-get remove --yes reelmesh >/dev/null
  active && fail "the node runs without its package"
  dpkg --purge reelmesh
  [ ! -e /etc/reelmesh ] || fail "a purge leaves settings"
  dpkg --install /newer.deb >/dev/null
  active && fail "the second installation started the node"
  systemctl enable --now reelmesh
  until_ready
  [ "$(videos)" = 2 ] || fail "videos are missing after a purge"
  say "Remove and purge stop the node and keep the videos."

  echo "tmpfs /srv/disk tmpfs noauto,mode=1777 0 0" >>/etc/fstab
  echo "REELMESH_DATA_DIR=/srv/disk/data" >/etc/reelmesh/environment
  systemctl daemon-reload
  systemctl restart reelmesh
  until_ready
  mountpoint --quiet /srv/disk || fail "the node started in a bare mount point"
  say "The unit mounts another data folder before the node starts."
}
if [ "${1:-}" = --inside ]; then
  inside
  exit 0
fi

[ $# -ge 1 ] || { sed -n '2,6s/^# \?//p' "$0" >&2; exit 2; }
deb=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- bookworm trixie
skipped=0
skip() { say "SKIPPED: $*"; skipped=1; }

for tool in lintian mmdebstrap systemd-nspawn; do
  command -v "$tool" >/dev/null || fail "$tool is missing: scripts/setup.sh package installs it"
done
lintian --allow-root --fail-on error "$deb" || fail "lintian found an error"
say "lintian finds no error."
[ "$(id -u)" = 0 ] || { skip "installing and booting, because that needs root"; exit 3; }

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
dpkg-deb --raw-extract "$deb" "$work/newer"
sed -i 's/^Version: .*/&+newer/' "$work/newer/DEBIAN/control"
dpkg-deb --root-owner-group -Znone --build "$work/newer" "$work/newer.deb" >/dev/null

# A machine whose first process is not systemd has nothing to register the container with.
container() { systemd-nspawn --register=no --keep-unit --directory "$root" "$@"; }
for suite in "$@"; do
  root=$work/$suite
  say "Making an empty Debian ($suite)."
  # The container is thrown away, so dpkg needn't sync its files.
  mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=apt --include=curl,dbus,procps,systemd-sysv "$suite" "$root" 2>"$work/log" || {
    tail -n 3 "$work/log"
    skip "$suite, because its packages cannot be installed"
    continue
  }
  cp "$deb" "$root/reelmesh.deb"
  cp "$work/newer.deb" "$0" "$root/"
  container --quiet --pipe bash -c '
    export DEBIAN_FRONTEND=noninteractive
    apt-get update -qq
    apt-get install --yes --no-install-recommends /reelmesh.deb' >"$work/log" 2>&1 || {
    tail -n 30 "$work/log"
    fail "the package cannot be installed on $suite"
  }
  grep -A2 '^Reelmesh is installed' "$work/log"
  container --quiet --pipe systemd-analyze verify --man=no reelmesh.service ||
    fail "systemd-analyze does not accept the unit"
  say "The package is installed, and its unit is valid."

  cat >"$root/etc/systemd/system/package-test.service" <<TEXT
[Service]
Type=oneshot
ExecStart=/bin/bash /${0##*/} --inside
ExecStopPost=/bin/sh -c 'echo "\$SERVICE_RESULT" >/result; systemctl --no-block poweroff'
StandardOutput=append:/log
StandardError=append:/log
TimeoutStartSec=15min
TEXT
  mkdir -p "$root/etc/systemd/system/multi-user.target.wants"
  ln -s ../package-test.service "$root/etc/systemd/system/multi-user.target.wants/"
  touch "$root/log"
  # Without the filter's exceptions systemd-nspawn refuses Landlock, and so every render.
  SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 container --boot --private-network \
    --system-call-filter="landlock_create_ruleset landlock_add_rule landlock_restrict_self" </dev/null >"$work/boot" 2>&1 &
  boot=$!
  tail --lines +1 --follow --pid "$boot" "$root/log"
  wait "$boot" || true
  if [ ! -s "$root/log" ]; then
    tail -n 5 "$work/boot"
    skip "booting $suite, because systemd-nspawn cannot do it on this machine"
  elif [ "$(cat "$root/result")" != success ]; then
    fail "see above ($suite)"
  fi
  rm -rf --one-file-system "$root"
done
[ "$skipped" = 0 ] || exit 3
say "The package works on: $*"
