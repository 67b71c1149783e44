#!/usr/bin/env bash
# Installs the Debian packages, tools and test data of the given groups, which are listed in the `case` below.
# Lists the packages first, and does not ask for confirmation. Tools and test data go into target/.
# Every group includes Node.js. Without apt, it only checks for the equivalents of the Debian packages.
set -euo pipefail
cd "$(dirname "$0")/.."
tools=$PWD/target/tools
PATH=$tools/bin:$PATH
# CI compiles through Clippy, which must not lint third-party tools.
own_wrapper=${RUSTC_WORKSPACE_WRAPPER:-}
unset RUSTC_WORKSPACE_WRAPPER

packages_run=(
  pkg-config gcc libc6-dev
  libgstreamer1.0-dev libgstreamer-plugins-base1.0-dev
  gstreamer1.0-plugins-base gstreamer1.0-plugins-good gstreamer1.0-plugins-bad
  gstreamer1.0-plugins-ugly gstreamer1.0-libav fonts-dejavu-core ca-certificates curl
)
packages_media=(e2fsprogs ffmpeg gstreamer1.0-tools iproute2 mount procps tzdata xz-utils)
packages_test=("${packages_media[@]}" chromium chromium-headless-shell jq nginx openssl)
packages_bench=(rsync chromium ffmpeg nghttp2-client nginx openssl varnish wrk)
packages_features=(b3sum curl ffmpeg jq unzip xxhash zip)
# ffmpeg brings the library by which Firefox decodes H.264.
packages_browsers=(chromium ffmpeg firefox-esr gstreamer1.0-tools)
packages_faults=(libfaketime)
packages_fuse=(bindfs fuse3 python3-fusepy)
# For the stand-in GPU drivers in tests/support/gpu.
packages_gpu=(gcc libavcodec-dev libc6-dev libffmpeg-nvenc-dev libglib2.0-dev libva-dev libx264-dev mount pkg-config)
packages_cdn=(ffmpeg iproute2 nginx openssl varnish)
packages_proxy=(caddy chromium curl haproxy iproute2 keepalived nginx openssl)
packages_players=(chromium ffmpeg gir1.2-gstreamer-1.0 gstreamer1.0-tools openssl python3-gi)
packages_sequences=(tesseract-ocr tesseract-ocr-eng unzip)
packages_clients=(python3 python3-venv)
packages_whisper=(espeak-ng ffmpeg)
packages_python=(python3 python3-venv)
packages_references=(gcc libc6-dev python3 python3-venv)
packages_package_build=(binutils rpm xz-utils)
packages_package=("${packages_package_build[@]}" lintian mmdebstrap systemd-container)

wanted=()
for purpose in "$@"; do
  case "$purpose" in
    run) wanted+=("${packages_run[@]}") ;;
    media) wanted+=("${packages_media[@]}") ;;
    test) wanted+=("${packages_test[@]}") ;;
    bench) wanted+=("${packages_bench[@]}") ;;
    features) wanted+=("${packages_features[@]}") ;;
    browsers) wanted+=("${packages_browsers[@]}") ;;
    faults) wanted+=("${packages_faults[@]}") ;;
    fuse) wanted+=("${packages_fuse[@]}") ;;
    gpu) wanted+=("${packages_gpu[@]}") ;;
    gstreamer) wanted+=(mmdebstrap mount) ;;
    cdn) wanted+=("${packages_cdn[@]}") ;;
    proxy) wanted+=("${packages_proxy[@]}") ;;
    players) wanted+=("${packages_players[@]}") ;;
    sequences) wanted+=("${packages_sequences[@]}") ;;
    clients) wanted+=("${packages_clients[@]}") ;;
    piper) wanted+=("${packages_python[@]}" curl ffmpeg) ;;
    whisper) wanted+=("${packages_whisper[@]}") ;;
    moto) wanted+=("${packages_python[@]}") ;;
    footage | footage-sources | quality-clips | takes | clip) wanted+=(ffmpeg) ;;
    node | conda | actionlint) ;;
    web | nextest | linters | monitoring | slurm | s3s | azurite | seaweedfs | rclone | older | older-debug | rust-tests) ;;
    python | ascmhl | colour | oiio | otio) wanted+=("${packages_python[@]}") ;;
    references) wanted+=("${packages_references[@]}") ;;
    ansible) wanted+=(ansible-core) ;;
    image) wanted+=(buildah mmdebstrap) ;;
    oathtool) wanted+=(oathtool) ;;
    sshd) wanted+=(mount openssh-client) ;;
    strace) wanted+=(strace) ;;
    cold-build) wanted+=(iproute2 mmdebstrap systemd-container) ;;
    package-build) wanted+=("${packages_package_build[@]}") ;;
    package) wanted+=("${packages_package[@]}") ;;
    *) echo "setup.sh: no such group: $purpose (see scripts/setup.sh)" >&2; exit 2 ;;
  esac
done

need() {
  command -v "$1" >/dev/null && return
  echo "Reelmesh needs $1: $2" >&2
  exit 1
}
need cargo "install Rust with rustup, see https://rustup.rs"

# etcd is only needed for comparison: unpack it, because installing it would start a service.
etcd_beside_us() {
  [ -x target/etcd/usr/bin/etcd ] && return
  if ! command -v apt-get >/dev/null; then
    echo "Put etcd into target/etcd/usr/bin, or name it in ETCD: the bench measures beside it." >&2
    return
  fi
  echo "Unpacking from Debian: etcd-server"
  mkdir -p target/etcd
  local fetch=(apt-get download -qq -o APT::Sandbox::User=root etcd-server)
  (cd target/etcd && { "${fetch[@]}" 2>/dev/null || { apt-get update -qq && "${fetch[@]}"; }; } && dpkg -x etcd-server_*.deb .)
}

# Debian has no program that computes VMAF; the ffmpeg in PyPI's imageio-ffmpeg does.
vmaf_beside_us() {
  [ -x target/vmaf/ffmpeg ] && return
  need python3 "install Python 3 with pip"
  echo "Unpacking from PyPI: imageio-ffmpeg"
  mkdir -p target/vmaf
  python3 -m pip download --quiet --no-deps --only-binary :all: --dest target/vmaf imageio-ffmpeg==0.8.2
  (cd target/vmaf && python3 -m zipfile -e imageio_ffmpeg-*.whl . && install imageio_ffmpeg/binaries/ffmpeg-* ffmpeg && rm -r imageio_ffmpeg*)
}
case " $* " in *" bench "*) etcd_beside_us && vmaf_beside_us ;; esac

# Unpacked, because installing it would start a service.
prometheus_beside_us() {
  [ -x target/prometheus/usr/bin/promtool ] && return
  if ! command -v apt-get >/dev/null; then
    command -v promtool >/dev/null || echo "Install prometheus and promtool: the test of the alert rules needs them." >&2
    return
  fi
  echo "Unpacking from Debian: prometheus"
  mkdir -p target/prometheus
  local fetch=(apt-get download -qq -o APT::Sandbox::User=root prometheus)
  (cd target/prometheus && { "${fetch[@]}" 2>/dev/null || { apt-get update -qq && "${fetch[@]}"; }; } && dpkg -x prometheus_*.deb . && rm prometheus_*.deb)

  # Debian 13 has promtool in a separate package.
  [ -x target/prometheus/usr/bin/promtool ] && return
  (cd target/prometheus && apt-get download -qq -o APT::Sandbox::User=root promtool && dpkg -x promtool_*.deb . && rm promtool_*.deb)
}
case " $* " in *" monitoring "*) prometheus_beside_us ;; esac

has_apt() { command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; }

install_debian_packages() {
  local package missing=()
  for package in "$@"; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -eq 0 ] && return 0

  sudo=()
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo >/dev/null || { echo "Run as root: apt-get install ${missing[*]}" >&2; exit 1; }
    sudo=(sudo)
  fi
  echo "Installing from Debian: ${missing[*]}"
  export DEBIAN_FRONTEND=noninteractive
  "${sudo[@]}" apt-get update -qq
  "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}
if has_apt; then
  install_debian_packages "${wanted[@]}"
else
  scripts/check-dependencies.sh "${wanted[@]}"
fi

# Without a conda client, scripts/conda-create.sh needs Python.
prepare_conda() {
  if has_apt && ! command -v micromamba mamba conda >/dev/null; then
    install_debian_packages ca-certificates "${packages_python[@]}"
  fi
}
conda_create() { prepare_conda && scripts/conda-create.sh "$@"; }

# The versions that the web UI's build and test tools support.
has_node() {
  command -v npm >/dev/null && [[ $(node --version 2>/dev/null) =~ ^v([0-9]+)\.([0-9]+) ]] || return 1
  local major=${BASH_REMATCH[1]} minor=${BASH_REMATCH[2]}
  ((major >= 24 || (major == 22 && minor >= 13) || (major == 20 && minor >= 19)))
}

install_node() {
  local version=24 folder
  echo "Installing from conda-forge: nodejs $version"
  rm -rf "$tools/nodejs"
  conda_create "$tools/nodejs" "nodejs=$version" || {
    echo "Can't install Node.js from conda-forge. Install Node.js $version and npm yourself, and try again." >&2
    exit 1
  }

  # The Makefile uses node-bin, because benchmarks must not get the ffmpeg launchers in bin.
  for folder in "$tools/bin" "$tools/node-bin"; do
    mkdir -p "$folder"
    ln -sf ../nodejs/bin/{node,npm,npx} "$folder/"
  done
  hash -r
}
has_node || install_node

# unpack_server NAME PACKAGE...: unpacks the packages into target/NAME, and installs only their libraries.
# Installing the packages would enable their services.
unpack_server() {
  local folder=target/$1 sudo=() libraries
  [ -e "$folder/complete" ] && return
  need apt-get "$1 is unpacked from Debian's packages"
  [ "$(id -u)" -eq 0 ] || sudo=(sudo)
  echo "Unpacking from Debian: ${*:2}"
  rm -rf "$folder"
  mkdir -p "$folder"
  "${sudo[@]}" apt-get update -qq
  (cd "$folder" && apt-get download -qq -o APT::Sandbox::User=root "${@:2}")
  libraries=$(for deb in "$folder"/*.deb; do dpkg-deb --field "$deb" Depends; done | tr , '\n' | grep -E '^ ?lib' | paste -sd,)
  "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get satisfy -y -qq --no-install-recommends "$libraries" >/dev/null
  for deb in "$folder"/*.deb; do dpkg -x "$deb" "$folder"; done
  rm "$folder"/*.deb
  touch "$folder/complete"
}
case " $* " in *" slurm "*) unpack_server slurm slurmctld slurmd slurm-client slurm-wlm-basic-plugins ;; esac
case " $* " in *" sshd "*) unpack_server sshd openssh-server ;; esac

install_python_tools() {
  local list=tests/support/python/$1 folder=target/$2
  cmp -s "$list" "$folder/requirements.txt" && return
  echo "Installing from PyPI: $list"
  python3 -m venv --clear "$folder"
  "$folder/bin/pip" install --quiet --no-compile --disable-pip-version-check --requirement "$list"
  cp "$list" "$folder/requirements.txt"
}
case " $* " in *" python "*) install_python_tools requirements.txt python ;; esac
case " $* " in *" ascmhl "*) install_python_tools ascmhl-requirements.txt ascmhl ;; esac
case " $* " in *" colour "*) install_python_tools colour-requirements.txt colour ;; esac
case " $* " in *" otio "*) install_python_tools otio-requirements.txt otio ;; esac
case " $* " in *" piper "*) install_python_tools piper-requirements.txt piper ;; esac
case " $* " in *" oiio "*) [ -n "${OIIOTOOL:-}" ] || install_python_tools oiio-requirements.txt oiio ;; esac

# Installs a program into target/tools unless it is on PATH. Compiling takes minutes, so it is the last resort.
install_tool() {
  local name=$1 folder=$tools/$1
  command -v "$name" >/dev/null && return
  rm -rf "$folder"
  mkdir -p "$folder" "$tools/bin"
  if (cd "$folder" && apt-get download -qq -o APT::Sandbox::User=root "$name" && dpkg -x ./*.deb . && "usr/bin/$name" --version) &>/dev/null; then
    echo "Unpacked from Debian: $name"
    ln -sf "../$name/usr/bin/$name" "$tools/bin/"
  elif conda_create "$folder/env" "$name"; then
    echo "Installed from conda-forge: $name"
    ln -sf "../$name/env/bin/$name" "$tools/bin/"
  elif [[ $name == cargo-* ]]; then
    echo "Compiling from crates.io: $name"
    cargo install --locked --root "$tools" "$name"
  else
    need "$name" "install it with your package manager"
  fi
}

# Installs a program of a conda-forge package into target/tools.
install_conda_tool() {
  local package=$1 version=$2 program=$3 folder=$tools/$1-$2
  if [ ! -x "$folder/bin/$program" ]; then
    echo "Installing from conda-forge: $package $version"
    rm -rf "$folder"
    conda_create "$folder" "$package=$version"
  fi
  mkdir -p "$tools/bin"
  ln -sf "../$package-$version/bin/$program" "$tools/bin/"
}

source scripts/ffmpeg-launchers.sh
case " $* " in *" media "* | *" test "*) write_ffmpeg_launchers "$tools/bin" ;; esac

# Builds the newest release in tests/released, whose folders are named after their commits, as target/older/PROFILE.
build_previous_release() {
  local profile=$1 source=target/older/source releases=(tests/released/*) commit
  commit=$(git rev-list --max-count=1 "${releases[@]##*/}" -- 2>/dev/null) || {
    echo "This clone lacks the released commits. Set OLDER to the path of an older binary." >&2
    return
  }
  local cached=${XDG_CACHE_HOME:-$HOME/.cache}/reelmesh/releases/$commit-$profile
  if [ ! -x "$cached" ]; then
    echo "Building the previous release, $commit. Set OLDER to use an existing binary instead."
    rm -rf $source
    mkdir -p $source "${cached%/*}"
    git archive "$commit" | tar --extract --touch --directory $source
    local options=(--release --package reelmesh)
    if [ "$profile" = debug ]; then
      # With today's profiles and the features of the tests, it reuses the compiled dependencies.
      sed -i '/^\[profile\./,$d' $source/Cargo.toml
      sed -n '/^\[profile\./,$p' Cargo.toml >>$source/Cargo.toml
      options=(--workspace --no-default-features --features reelmesh/server --bin reelmesh --test recut)
      # The upgrade doesn't use the web UI, so an empty one saves building it.
      mkdir -p $source/web/dist/manual
      touch $source/web/dist/{routes.json.br,manual/search.json}
      # The upgrade renders only a few small H.264 videos.
      for crate in audio-sync colour frames prores worker; do
        options+=(--config "profile.dev.package.$crate.opt-level=0")
      done
    fi
    # A workspace wrapper keeps its own crates apart from today's in the shared build folder.
    CARGO_BUILD_BUILD_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}") CARGO_INCREMENTAL=0 RUSTC_WORKSPACE_WRAPPER=env \
      cargo build --locked --manifest-path $source/Cargo.toml --target-dir $source/target "${options[@]}"
    install "$source/target/$profile/reelmesh" "$cached.part"
    mv "$cached.part" "$cached"
    rm -rf $source
  fi
  mkdir -p target/older
  ln -sf "$cached" "target/older/$profile"
}

for group in "$@"; do
  case $group in
    web)
      [ web/node_modules/.package-lock.json -nt web/package-lock.json ] || (cd web && npm ci --no-audit --no-fund)
      ;;
    conda) prepare_conda ;;
    actionlint) install_tool actionlint ;;
    nextest) install_tool cargo-nextest ;;
    linters)
      install_tool cargo-deny
      install_tool shellcheck
      ;;
    s3s)
      [ -x "$tools/bin/s3s-fs" ] && continue
      echo "Installing s3s-fs from crates.io"
      CARGO_TARGET_DIR="$tools/build" cargo install s3s-fs --version 0.14.1 --features binary --locked --root "$tools"
      rm -rf "$tools/build"
      ;;
    azurite)
      [ -d "$tools/azurite/node_modules/azurite" ] && continue
      echo "Installing Azurite from npm"
      mkdir -p "$tools/azurite"
      (cd "$tools/azurite" && npm init --yes >/dev/null && npm install --silent --no-audit --no-fund azurite@3.35.0)
      ;;
    moto)
      [ -x "$tools/moto/bin/moto_server" ] && continue
      echo "Installing moto from PyPI"
      python3 -m venv "$tools/moto"
      "$tools/moto/bin/pip" install --quiet 'moto[server]==5.2.5'
      ;;
    seaweedfs) install_conda_tool seaweedfs 4.18 weed ;;
    image) install_conda_tool docker-compose 5.5.1 docker-compose ;;
    rclone) install_conda_tool rclone 1.73.3 rclone ;;
    whisper) [ -n "${WHISPER:-}" ] || install_conda_tool whisper.cpp 1.8.3 whisper-cli ;;
    footage) tests/support/footage.sh target/footage ;;
    footage-sources) tests/support/footage.sh target/footage --sources ;;
    quality-clips) bench/support/quality-clips.sh target/footage ;;
    takes) tests/support/takes.sh target/takes ;;
    # The defaults of CLIP and OLDER.
    clip)
      [ -n "${CLIP:-}" ] || [ -s target/clip.mp4 ] && continue
      mkdir -p target
      ffmpeg -v error -y -f lavfi -i testsrc2=s=640x360:r=25:d=4 -f lavfi -i sine=d=4:r=48000 \
        -c:v libx264 -g 25 -pix_fmt yuv420p -c:a aac -movflags +faststart target/clip.part.mp4
      mv target/clip.part.mp4 target/clip.mp4
      ;;
    older) [ -n "${OLDER:-}" ] || build_previous_release release ;;
    older-debug) [ -n "${OLDER:-}" ] || build_previous_release debug ;;
    # The build of `make test`.
    rust-tests)
      RUSTC_WORKSPACE_WRAPPER=$own_wrapper \
        cargo test --locked --no-run --tests --workspace --no-default-features --features reelmesh/server
      ;;
  esac
done
