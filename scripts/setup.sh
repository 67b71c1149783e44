#!/usr/bin/env bash
# Installs the Debian packages for the given purposes: run, test, bench, browsers, faults, cdn, proxy,
# players, clients, monitoring, python, references, package. Lists them first, and does not ask for confirmation.
set -euo pipefail

packages_run=(
  pkg-config gcc libc6-dev
  libgstreamer1.0-dev libgstreamer-plugins-base1.0-dev
  gstreamer1.0-plugins-base gstreamer1.0-plugins-good gstreamer1.0-plugins-bad
  gstreamer1.0-plugins-ugly gstreamer1.0-libav fonts-dejavu-core curl
)
packages_test=(chromium e2fsprogs ffmpeg gstreamer1.0-tools iproute2 mount nginx openssl xz-utils)
packages_bench=(chromium ffmpeg nghttp2-client nginx openssl varnish wrk)
# ffmpeg brings the library by which Firefox decodes H.264.
packages_browsers=(chromium ffmpeg firefox-esr gstreamer1.0-tools)
packages_faults=(libfaketime)
packages_cdn=(ffmpeg nginx varnish)
packages_proxy=(caddy chromium curl haproxy iproute2 keepalived nginx openssl)
packages_players=(chromium ffmpeg gir1.2-gstreamer-1.0 gstreamer1.0-tools openssl python3-gi)
packages_clients=(python3 python3-venv)
packages_python=(python3 python3-venv)
packages_references=(gcc libc6-dev python3 python3-venv)
packages_package=(binutils lintian mmdebstrap rpm systemd-container xz-utils)

wanted=()
for purpose in "$@"; do
  case "$purpose" in
    run) wanted+=("${packages_run[@]}") ;;
    test) wanted+=("${packages_test[@]}") ;;
    bench) wanted+=("${packages_bench[@]}") ;;
    browsers) wanted+=("${packages_browsers[@]}") ;;
    faults) wanted+=("${packages_faults[@]}") ;;
    cdn) wanted+=("${packages_cdn[@]}") ;;
    proxy) wanted+=("${packages_proxy[@]}") ;;
    players) wanted+=("${packages_players[@]}") ;;
    clients) wanted+=("${packages_clients[@]}") ;;
    monitoring) ;;
    python) wanted+=("${packages_python[@]}") ;;
    references) wanted+=("${packages_references[@]}") ;;
    package) wanted+=("${packages_package[@]}") ;;
    *) echo "setup.sh: no such purpose: $purpose (run, test, bench, browsers, faults, cdn, proxy, players, clients, python, references, package, monitoring)" >&2; exit 2 ;;
  esac
done

need() {
  command -v "$1" >/dev/null && return
  echo "Reelmesh needs $1: $2" >&2
  exit 1
}
need cargo "install Rust with rustup, see https://rustup.rs"
need node "install Node.js 20 or newer"
need npm "install npm beside Node.js"
node -e 'process.exit(Number(process.versions.node.split(".")[0]) >= 20 ? 0 : 1)' || {
  echo "Reelmesh needs Node.js 20 or newer; this is $(node --version)." >&2
  exit 1
}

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
}
case " $* " in *" monitoring "*) prometheus_beside_us ;; esac

install_debian_packages() {
  missing=()
  for package in "${wanted[@]}"; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -eq 0 ] && return 0

  if ! command -v apt-get >/dev/null; then
    echo "This system has no apt-get. Install what matches these Debian packages: ${missing[*]}" >&2
    exit 1
  fi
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
install_debian_packages

install_python_tools() {
  local list=tests/support/python/requirements.txt folder=target/python
  cmp -s $list $folder/requirements.txt && return
  echo "Installing from PyPI: $list"
  python3 -m venv --clear $folder
  $folder/bin/pip install --quiet --disable-pip-version-check --requirement $list
  cp $list $folder/requirements.txt
}
case " $* " in *" python "*) install_python_tools ;; esac
