#!/usr/bin/env bash
# Makes the Debian and the RPM package of a built program. The same program, version and commit give
# the same bytes. Needs `scripts/setup.sh web package-build`.
#
#     scripts/package.sh PROGRAM VERSION [OUT]       OUT is target/package by default
#
# PACKAGE_FORMATS selects deb or rpm. The default is both, or only rpm on a system without dpkg.
set -euo pipefail
[ $# -ge 2 ] || { sed -n '2,7s/^# \?//p' "$0" >&2; exit 2; }
program=$(realpath "$1")
# 1.0.0~rc1 is older than 1.0.0, and 1.0.0-rc1 would be newer.
version=${2/-/\~}
out=$(realpath -m "${3:-target/package}")
cd "$(dirname "$0")/.."
export SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}"
export LC_ALL=C TZ=UTC
umask 022
# Tests set this to 0, the fastest level.
xz_level=${PACKAGE_XZ_LEVEL:-6}

formats=rpm
if command -v dpkg-deb >/dev/null; then formats="deb rpm"; fi
formats=${PACKAGE_FORMATS:-$formats}

# The binary runs below, so it has this machine's architecture.
machine=$(uname -m)
case $machine in
  x86_64) debian_arch=amd64 ;;
  aarch64) debian_arch=arm64 ;;
  *) echo "package.sh: can't build packages for $machine; use an x86-64 or arm64 machine." >&2; exit 1 ;;
esac
# rpmbuild finds this version by itself.
glibc=$(objdump --private-headers "$program" | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort --version-sort | tail -n 1)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/made" "$out"
"$program" __man "$work/made" 2>/dev/null || {
  echo "package.sh: $program has no command __man, which writes the manual pages; build it from this source." >&2
  exit 1
}
strip -o "$work/made/reelmesh" "$program"
gzip -9n "$work"/made/*.1
node scripts/components.mjs --notices >"$work/made/notices"
cat >"$work/made/changelog" <<TEXT
reelmesh ($version) stable; urgency=medium

  * See CHANGELOG.md.

 -- Reelmesh developers <packages@reelmesh.invalid>  $(date -R -d "@$SOURCE_DATE_EPOCH")
TEXT
gzip -9n "$work/made/changelog"

# Copies what the package `$1` (deb or rpm) contains into the folder `$2`.
fill() {
  local kind=$1 root=$2 made=$work/made
  put() { install -D -m "$1" "$2" "$root/$3"; }
  put 0755 "$made/reelmesh" usr/bin/reelmesh
  put 0644 packaging/cluster.toml etc/reelmesh/cluster.toml
  put 0644 packaging/needrestart.conf etc/needrestart/conf.d/reelmesh.conf
  put 0644 packaging/reelmesh.service usr/lib/systemd/system/reelmesh.service
  put 0644 packaging/reelmesh.sysusers usr/lib/sysusers.d/reelmesh.conf
  put 0644 "$made/reelmesh.bash" usr/share/bash-completion/completions/reelmesh
  put 0644 "$made/reelmesh.fish" usr/share/fish/vendor_completions.d/reelmesh.fish
  local page
  for page in "$made"/*.1.gz; do put 0644 "$page" "usr/share/man/man1/${page##*/}"; done
  # Links between the documents work as in the repository.
  for page in {ARCHITECTURE,CHANGELOG,CONTRIBUTING,README,SECURITY}.md LICENSE-THIRD-PARTY cluster.toml \
    monitoring/* docs/README.md docs/{guides,reference,internals,images,cdn,proxy}/* \
    packaging/{Containerfile,ansible/reelmesh.yml,slurm/*,compose/{compose.yaml,cluster.toml}}; do
    put 0644 "$page" "usr/share/doc/reelmesh/$page"
  done
  put 0644 packaging/copyright usr/share/doc/reelmesh/copyright
  # Container images leave out /usr/share/doc.
  put 0644 "$made/notices" usr/share/licenses/reelmesh/THIRD-PARTY-NOTICES
  if [ "$kind" = deb ]; then
    put 0644 "$made/_reelmesh" usr/share/zsh/vendor-completions/_reelmesh
    put 0644 "$made/changelog.gz" usr/share/doc/reelmesh/changelog.gz
    put 0644 packaging/lintian-overrides usr/share/lintian/overrides/reelmesh
  else
    put 0644 "$made/_reelmesh" usr/share/zsh/site-functions/_reelmesh
  fi
  find "$root" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
}

build_deb() {
  local deb=$work/deb
  fill deb "$deb"
  installed_kib=$(du -sk --apparent-size "$deb" | cut -f1)
  mkdir "$deb/DEBIAN"
  install -m 0755 packaging/{postinst,prerm,postrm} "$deb/DEBIAN"
  (cd "$deb" && find etc -type f -printf '/%p\n' | sort >DEBIAN/conffiles)
  (cd "$deb" && find etc usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  depends="libc6 (>= $glibc), libgcc-s1, libglib2.0-0t64 | libglib2.0-0, fonts-dejavu-core, ca-certificates, \
systemd-standalone-sysusers | systemd-sysusers | systemd"
  for package in libgstreamer{,-plugins-base}1.0-0 gstreamer1.0-{plugins-{base,good,bad,ugly},libav}; do
    depends+=", $package (>= 1.22)"
  done
  cat >"$deb/DEBIAN/control" <<TEXT
Package: reelmesh
Version: $version
Section: video
Priority: optional
Architecture: $debian_arch
Maintainer: Reelmesh developers <packages@reelmesh.invalid>
Installed-Size: $installed_kib
Depends: $depends
Recommends: python3, va-driver-all
Description: Self-hosted render cluster for video proxies, subclips and review
 Reelmesh turns ordinary machines into a video render cluster. Each node accepts
 resumable uploads, transcodes them with GStreamer and publishes HLS. The
 catalogue and originals are replicated across nodes. Includes a web UI, an
 HTTP API and a CLI.
TEXT
  # Several threads would cut the archive into other blocks.
  dpkg-deb --root-owner-group --threads-max=1 -Zxz -z"$xz_level" --build "$deb" "$out/reelmesh_${version}_$debian_arch.deb"
}

build_rpm() {
  local rpm=$work/rpm
  fill rpm "$rpm"
  (cd "$rpm" && find . -type f -printf '/%P\n' | sort | sed 's|^/etc/|%config(noreplace) &|') >"$work/list"
  rpmbuild -bb --quiet packaging/reelmesh.spec --target "$machine-linux" \
    --define "version $version" --define "root $rpm" --define "contents $work/list" \
    --define "packaging $PWD/packaging" --define "_topdir $work/rpmbuild" --define "_rpmdir $out" \
    --define "_build_name_fmt %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm" \
    --define "_buildhost reelmesh" --define "use_source_date_epoch_as_buildtime 1" \
    --define "clamp_mtime_to_source_date_epoch 1" --define "_binary_payload w$xz_level.xzdio" \
    --define "debug_package %{nil}" --define "__os_install_post %{nil}" --define "_build_id_links none"
}

for format in $formats; do
  case $format in
    deb | rpm) "build_$format" ;;
    *) echo "package.sh: there is no package format \"$format\"; use deb or rpm." >&2; exit 2 ;;
  esac
done
ls -l "$out"
echo "Built for $machine, with glibc $glibc or later."
