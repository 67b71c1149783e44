#!/usr/bin/env bash
# Builds the container image on a bootstrapped Debian 13, and runs the services of the Compose file from it.
# Needs no image registry and no container engine.
#
#     image.sh [--short]
#
# The image compiles the working tree with the host's Rust toolchain. With --short, it gets a package of $REELMESH.
#
# @root
# @setup media package image
# @required
# @short --short
# @seconds 240
# @covers packaging/Containerfile packaging/compose packaging/postinst .dockerignore
set -euo pipefail
umask 022

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }

command -v docker-compose >/dev/null || { echo "SKIPPED: docker-compose is missing"; exit 3; }
# There is no such socket, so Compose can't reach an engine of this machine.
DOCKER_HOST=unix://$work/no-engine docker-compose --file packaging/compose/compose.yaml --profile init \
  config --format json >"$work/compose.json"

echo "Bootstrapping Debian 13."
base=$(buildah from scratch)
root=$(buildah mount "$base")
mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=minbase --include=passwd trixie "$root"
path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

if [ "${1:-}" = --short ]; then
  PACKAGE_FORMATS=deb PACKAGE_XZ_LEVEL=0 \
    scripts/package.sh "$REELMESH" "$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)" "$work/context"
  mv "$work"/context/reelmesh_*.deb "$work/context/reelmesh.deb"
  build_arguments=("$work/context")
else
  # The package managers trust the same CAs as on the host, which may be behind a proxy.
  cp /etc/ssl/certs/ca-certificates.crt "$root/etc/host-ca.crt"
  buildah config --env={SSL_CERT_FILE,CARGO_HTTP_CAINFO,NODE_EXTRA_CA_CERTS,PIP_CERT}=/etc/host-ca.crt "$base"
  path+=:/opt/rust/bin
  build_arguments=(--volume "$(rustc --print sysroot):/opt/rust:ro" .)
fi
buildah config --env "PATH=$path" "$base"
buildah commit --quiet --rm "$base" localhost/base

buildah build --isolation chroot --pull-never --build-arg BASE=localhost/base --tag reelmesh \
  --file "$PWD/packaging/Containerfile" "${build_arguments[@]}"
buildah inspect --type image localhost/reelmesh >"$work/image.json"
container=$(buildah from --pull-never localhost/reelmesh)
root=$(buildah mount "$container")

node tests/support/containers/compose-test.mjs "$REELMESH" "$root" "$work/image.json" "$work/compose.json"
