#!/usr/bin/env bash
# Makes a release in target/release-VERSION: both packages, an archive, debug symbols, a list of components
# and checksums. Then it commits and tags the version. Pushes nothing.
#
#     scripts/release.sh [--dry-run] VERSION
#
# `make release-check` must have passed on HEAD. A dry run only warns about that; it makes the same files, and neither
# commits nor tags. On the tag of a release, it builds the files of that release again.
set -euo pipefail
cd "$(dirname "$0")/.."

stop() { echo "release.sh: $*" >&2; exit 1; }
dry_run=
if [ "${1:-}" = --dry-run ]; then dry_run=yes; shift; fi
version=${1:-}
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-(alpha|beta|rc|dev)\.?[0-9]+)?$ ]] ||
  stop "the version must be like 1.2.0 or 1.2.0-rc1, with alpha, beta, rc or dev, so that pip accepts it too"
[ -z "$(git status --porcelain)" ] || stop "the tree has changes that are not committed; see git status"
tagged=$(git rev-parse --quiet --verify "refs/tags/v$version^{commit}" || true)
[[ -z $tagged || (-n $dry_run && $tagged == "$(git rev-parse HEAD)") ]] || stop "the tag v$version exists"
entry=$(awk -v heading="## $version" '/^## /{inside = ($0 == heading || index($0, heading " ") == 1)} inside' CHANGELOG.md)
[ -n "$entry" ] || stop "CHANGELOG.md has no entry \"## $version\""
awk '/^##/{inside = /^### Upgrading/; next} inside && NF{found = 1} END{exit !found}' <<<"$entry" ||
  stop "the entry of $version in CHANGELOG.md has no steps below \"### Upgrading\""

if ! node tests/run-release-check.mjs --status; then
  [ -n "$dry_run" ] || stop "this commit hasn't passed the long tests; run \`make release-check\` first"
  echo "release.sh: this commit hasn't passed \`make release-check\`, which would stop a real release" >&2
fi

scripts/setup.sh run web package
scripts/check-glibc.sh --host
if ! scripts/lint.sh advisories; then
  [ -n "$dry_run" ] || stop "the check of security advisories failed; update the dependency, or explain it in deny.toml"
  echo "release.sh: the check of security advisories failed, which would stop a real release" >&2
fi
# The commits of the release get this date too, so a build of the tag gives the same bytes.
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH LC_ALL=C TZ=UTC
work=$(mktemp -d)
python=clients/python/src/reelmesh/__init__.py
versioned=(Cargo.toml Cargo.lock web/openapi.json web/src/api/generated.ts "$python")
trap 'rm -rf "$work"; git checkout --quiet -- "${versioned[@]}"' EXIT

sed -i "0,/^version = .*/s//version = \"$version\"/" Cargo.toml
sed -i "s/^__version__ = .*/__version__ = \"$version\"/" "$python"
sed -i "0,/^    \"version\": .*/s//    \"version\": \"$version\"/" web/openapi.json
cargo update --quiet --workspace
(cd web && npm run --silent types)
(cd web && npm run --silent build)
# The binary names its commit, so the commit is made before the build. It joins the branch afterwards.
export GIT_AUTHOR_DATE="@$SOURCE_DATE_EPOCH +0000" GIT_COMMITTER_DATE="@$SOURCE_DATE_EPOCH +0000"
tree=$(export GIT_INDEX_FILE=$work/index && git read-tree HEAD && git add -- "${versioned[@]}" && git write-tree)
if [ -n "$tagged" ] || [ "$tree" = "$(git rev-parse 'HEAD^{tree}')" ]; then
  commit=$(git rev-parse HEAD)
else
  commit=$(git commit-tree -p HEAD -m "Release $version" "$tree")
fi
export REELMESH_COMMIT=${commit:0:8}
cargo_home=${CARGO_HOME:-$HOME/.cargo}
rustflags="'--remap-path-prefix=$cargo_home=/cargo', '--remap-path-prefix=$PWD=/reelmesh'"
# Identical code folding needs LLD, which Rust uses by default only on x86-64.
[ "$(uname -m)" != x86_64 ] || rustflags+=", '-Clink-arg=-Wl,--icf=all'"
CFLAGS="-ffile-prefix-map=$cargo_home=/cargo -ffile-prefix-map=$PWD=/reelmesh" \
  cargo build --profile dist --locked --package reelmesh --config "build.rustflags = [$rustflags]"
program=${CARGO_TARGET_DIR:-target}/dist/reelmesh
[[ "$("$program" --version) " == "reelmesh $version "* ]] || stop "$program is not version $version"
scripts/check-glibc.sh "$program"

out=$PWD/target/release-$version
name=reelmesh-$version-$(uname -m)-linux-gnu
rm -rf "$out"
scripts/package.sh "$program" "$version" "$out" >/dev/null

# The archive has the files of the Debian package, for /usr/local of any system.
dpkg-deb --extract "$out"/*.deb "$work/deb"
mv "$work/deb/usr" "$work/$name"
(
  cd "$work/$name"
  sed -i 's|/usr/bin/|/usr/local/bin/|' lib/systemd/system/reelmesh.service
  mv share/zsh/vendor-completions share/zsh/site-functions
  rm -r share/lintian share/doc/reelmesh/{copyright,changelog.gz}
)
cp LICENSE* "$work/$name/share/doc/reelmesh/"
tar --create --directory "$work" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" "$name" |
  xz --threads=1 >"$out/$name.tar.xz"
# gdb finds the program's symbols by its build id: gdb --symbols FILE, or below /usr/lib/debug/.build-id.
objcopy --only-keep-debug "$program" "$work/$name.debug"
xz --threads=1 --stdout "$work/$name.debug" >"$out/$name.debug.xz"
node scripts/components.mjs >"$out/reelmesh-$version-components.txt"
(cd "$out" && sha256sum -- * >"$work/SHA256SUMS" && mv "$work/SHA256SUMS" .)
ls -l "$out"

if [ -n "$dry_run" ]; then
  echo "Dry run: nothing was committed or tagged."
  exit 0
fi
git checkout --quiet -- "${versioned[@]}"
git merge --quiet --ff-only "$commit"
git tag --annotate --message "Reelmesh $version" "v$version"
echo "To publish: git push origin HEAD v$version, and upload the files."
