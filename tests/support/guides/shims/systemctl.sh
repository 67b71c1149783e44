#!/usr/bin/env bash
# Starts and stops the node with the user, environment and command of the package's unit file.
set -euo pipefail

setting() { sed -n "s/^$1=-\?//p" /etc/systemd/system/reelmesh.service; }

# Unlike systemd, waits until the node is ready, because a reader takes a moment to type the next command.
start() {
  local user variables command
  user=$(setting User)
  mapfile -t variables < <(setting Environment | tr ' ' '\n' && grep -s '^[A-Z]' "$(setting EnvironmentFile)")
  read -ra command < <(setting ExecStart)
  install -d -o "$user" "/run/$(setting RuntimeDirectory)"
  cd "$(setting WorkingDirectory)"
  umask "$(setting UMask)"
  # As in tests/support/node.mjs.
  sudo -u "$user" cp /usr/local/share/gstreamer.registry /var/lib/reelmesh/
  variables+=(REELMESH_TEST_SHARED_MACHINE=1)
  setsid sudo -u "$user" env "${variables[@]}" "${command[@]}" </dev/null &>>/run/reelmesh.log &
  echo $! >/run/reelmesh.pid
  until curl --silent --fail --output /dev/null http://127.0.0.1:8080/readyz; do
    kill -0 $!
    sleep 0.2
  done
}

stop() {
  kill "$(</run/reelmesh.pid)"
  # The process stays a zombie, because the test is PID 1 and doesn't reap it.
  while grep -qs '^State:.[^Z]' "/proc/$(</run/reelmesh.pid)/status"; do sleep 0.1; done
}

case "$*" in
  "enable --now reelmesh" | "start reelmesh") start ;;
  "stop reelmesh") stop ;;
  "restart reelmesh") stop && start ;;
  *) echo "the systemctl shim doesn't support: $*" >&2 && exit 2 ;;
esac
