#!/usr/bin/env bash
# scp FILE... MACHINE:
machine=${!#}
exec install -D -m 600 -t "/media/homes/${machine%%[.:]*}" "${@:1:$#-1}"
