#!/usr/bin/env bash
# sudo [-u USER] COMMAND...
user=root
if [ "$1" = -u ]; then
  user=$2
  shift 2
fi
exec setpriv --reuid="$user" --regid="$user" --init-groups --inh-caps=-all --ambient-caps=-all --reset-env "$@"
