#!/usr/bin/env bash
# Boots a container for container.mjs. Everything that it writes goes to a private tmpfs.
#
#   container.sh NAME FOLDER
set -euo pipefail
: "${REELMESH_GUIDES_INSIDE:?only tests/system/guides.mjs can run this script}"
name=$1 folder=$2 disk=/run/$1

mkdir "$disk"
mount -t tmpfs -o size=100g,mode=755 tmpfs "$disk"
mkdir "$disk"/{upper,work,root}
mount -t overlay -o "lowerdir=$folder/root,upperdir=$disk/upper,workdir=$disk/work" overlay "$disk/root"
echo "$name" >"$disk/root/etc/hostname"

# In a shared cgroup, stopping one container's service would stop them all.
while read -r cgroup; do
  mkdir "$cgroup/$name"
  echo $$ >"$cgroup/$name/cgroup.procs"
done <"$folder/cgroups"

# As in package-test.sh.
SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn --register=no --keep-unit --boot --private-network \
  --directory "$disk/root" --machine "$name" --link-journal=no --bind /run/nas:/mnt/reelmesh \
  --system-call-filter="landlock_create_ruleset landlock_add_rule landlock_restrict_self" &>"$folder/$name.log"
