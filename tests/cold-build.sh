#!/usr/bin/env bash
# Tries `make run`, `make test` and `make package` on HEAD, as a user with sudo, in an empty Debian with Git and make.
#
#     tests/cold-build.sh 12|13 [--resume] [run] [test] [package]
#
# Needs root and `scripts/setup.sh cold-build`. The container shares the host's Rust toolchain and network.
# After a failure, its root stays in target/cold-build, and --resume continues there with the current HEAD.
set -euo pipefail

fail() { echo "FAILED: $*" >&2; exit 1; }
usage() { sed -n '2,7s/^# \?//p' "$0" >&2; exit 2; }

check_run() {
  rm -rf data
  : >run.log
  # The node ends with the container.
  make run 2>&1 | tee run.log &
  until grep --quiet 'Press Ctrl-C' run.log; do
    kill -0 $! 2>/dev/null || fail "make run exited"
    sleep 1
  done

  curl -fsS http://127.0.0.1:8080/ | grep '<script' >/dev/null || fail "the node has no web UI"
  target/debug/reelmesh --json ls | grep '"ready"' >/dev/null || fail "the sample video is not ready"
}

check_package() {
  make package
  dpkg-deb --field target/package/*.deb Architecture Depends

  # rpmbuild finds the glibc version independently.
  local glibc
  glibc=$(rpm --query --package --requires target/package/*."$(uname -m)".rpm |
    sed -n 's/.*(GLIBC_\([0-9.]*\)).*/\1/p' | sort --version-sort | tail -n 1)
  [[ $(dpkg-deb --field target/package/*.deb Depends) == *"libc6 (>= $glibc)"* ]] ||
    fail "the Debian package doesn't depend on glibc $glibc"

  sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ./target/package/*.deb
  reelmesh --version
}

if [ "${1:-}" = --inside ]; then
  export PATH=/opt/rust/bin:/usr/local/bin:/usr/bin:/bin LANG=C.UTF-8
  # The host may reach the registries through a proxy with its own CA.
  export {SSL_CERT_FILE,CARGO_HTTP_CAINFO,NODE_EXTRA_CA_CERTS,PIP_CERT}=/etc/host-ca.crt
  git init --quiet --initial-branch main ~/reelmesh
  cd ~/reelmesh
  git fetch --quiet /source.bundle HEAD
  git reset --quiet --hard FETCH_HEAD

  case $2 in
    run) check_run ;;
    test) make test ;;
    package) check_package ;;
  esac
  exit
fi

version=${1:-}
case $version in
  12) suite=bookworm ;;
  13) suite=trixie ;;
  *) usage ;;
esac
resume=
targets=()
for argument in "${@:2}"; do
  case $argument in
    --resume) resume=yes ;;
    run | test | package) targets+=("$argument") ;;
    *) usage ;;
  esac
done
[ ${#targets[@]} -gt 0 ] || targets=(run test package)
[ "$EUID" = 0 ] || fail "this test needs root"

cd "$(dirname "$0")/.."
umask 022
root=$PWD/target/cold-build/$version
mkdir -p target/cold-build target/test-logs
# The root has a user with passwordless sudo, so the host's users must not reach it.
chmod 700 target/cold-build

if [ -z "$resume" ]; then
  echo "Creating an empty Debian $version."
  rm -rf --one-file-system "$root"
  mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=apt --include=git,make,passwd,sudo "$suite" "$root"
  chroot "$root" /usr/sbin/useradd --create-home --shell /bin/bash builder
  echo "builder ALL=(ALL) NOPASSWD: ALL" >"$root/etc/sudoers.d/builder"
fi
[ -d "$root" ] || fail "there is no build of Debian $version to resume"

git bundle create --quiet "$root/source.bundle" HEAD
install tests/cold-build.sh "$root/"
install -m 644 "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$root/etc/host-ca.crt"
{ cat /etc/hosts; echo "127.0.1.1 cold-build-$version"; } >"$root/etc/hosts"

for target in "${targets[@]}"; do
  if [ "$target" = run ] && [ -n "$(ss --no-header --listening --tcp --udp 'sport = :8080 or sport = :7443')" ]; then
    fail "make run needs the ports 8080 and 7443, and one of them is in use"
  fi

  SECONDS=0
  # The default /tmp is too small for the tests, and the default filter denies Landlock and mlock.
  # Installing tzdata fails if the host's time zone is mounted.
  SYSTEMD_NSPAWN_TMPFS_TMP=0 systemd-nspawn --quiet --pipe --register=no --keep-unit --as-pid2 --timezone=off \
    --directory "$root" --machine "cold-build-$version" --bind-ro "$(rustc --print sysroot):/opt/rust" \
    --system-call-filter="@memlock landlock_create_ruleset landlock_add_rule landlock_restrict_self" \
    /usr/sbin/runuser --user builder -- /cold-build.sh --inside "$target" </dev/null 2>&1 |
    tee "target/test-logs/cold-build-$version-$target.log" ||
    fail "make $target on Debian $version. Commit a fix, and run again with --resume."
  echo "make $target works on Debian $version, and took $((SECONDS / 60)) minutes."
done
rm -rf --one-file-system "$root"
