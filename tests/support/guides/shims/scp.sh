#!/usr/bin/env bash
# scp FILE... MACHINE:
machine=${!#}
exec cp "${@:1:$#-1}" "/media/homes/${machine%%[.:]*}"
