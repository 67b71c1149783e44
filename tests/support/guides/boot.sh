#!/usr/bin/env bash
# Sets up the namespaces that machine.mjs has created. Everything that it writes goes to a private tmpfs.
#
#   boot.sh network
#   boot.sh machine NAME ADDRESS PROGRAM REGISTRY
set -euo pipefail
cd "$(dirname "$0")"
if [ -z "${REELMESH_GUIDES_INSIDE:-}" ]; then
  echo "boot.sh replaces /etc and /var/lib, so only tests/system/guides.mjs can run it." >&2
  exit 2
fi

if [ "$1" = network ]; then
  mount -t tmpfs -o mode=755 tmpfs /run
  mkdir -m 777 /run/nas /run/homes
  ip link add switch type bridge
  ip link set switch up
  exit
fi
name=$2 address=$3 program=$4 registry=$5

ip link set lo up
ip link add eth0 type veth peer name "$name" netns 1
nsenter --target 1 --net ip link set "$name" master switch up
ip address add "$address/24" dev eth0
ip link set eth0 up
hostname "$name"

disk=/run/$name
for folder in /etc /usr; do
  mkdir -p "$disk$folder"/{upper,work}
  mount -t overlay -o "lowerdir=$folder,upperdir=$disk$folder/upper,workdir=$disk$folder/work" overlay "$folder"
done
for shim in shims/*.sh; do install -D "$shim" "/usr/local/bin/$(basename "$shim" .sh)"; done
install -D -m 644 -t /etc/reelmesh ../../../packaging/cluster.toml
install -D -m 644 -t /etc/systemd/system ../../../packaging/reelmesh.service
install -D -m 644 "$registry" /usr/local/share/gstreamer.registry
touch /usr/bin/reelmesh
mount --bind "$program" /usr/bin/reelmesh

cd /
for folder in /home /media /mnt /tmp /var/lib /var/log; do mount -t tmpfs -o size=100g tmpfs "$folder"; done
mkdir -p /home/reader /mnt/reelmesh /media/homes "/run/homes/$name"
mount --bind /run/nas /mnt/reelmesh
mount --bind /run/homes /media/homes
mount --bind "/run/homes/$name" /home/reader
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/systemd/system

printf '127.0.0.1 localhost\n' >/etc/hosts
for number in 1 2 3; do echo "10.0.0.$number node-$number.studio.example node-$number"; done >>/etc/hosts
sed -i -E '/^(reelmesh|reader):/d' /etc/passwd /etc/group
printf '%s\n' reelmesh:x:64970:64970::/var/lib/reelmesh:/bin/false reader:x:64971:64971::/home/reader:/bin/bash >>/etc/passwd
printf '%s\n' reelmesh:x:64970: reader:x:64971: >>/etc/group
install -d -o reelmesh -g reelmesh -m 750 /var/lib/reelmesh
touch /home/reader/.variables /run/reelmesh.log
chown -R reader: /home/reader
chmod 700 /home/reader

echo booted
exec sleep infinity
