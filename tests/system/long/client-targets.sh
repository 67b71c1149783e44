#!/usr/bin/env bash
# Runs Clippy on the client-only build for macOS and Windows. Nothing is linked or run.
# Checks each target whose standard library is installed: `rustup target add TARGET`.
#
# @build none
# @short --short
# @seconds 150
# @covers Cargo.lock **/Cargo.toml node/base/src/platform.rs node/base/src/local_socket.rs
# @covers node/cli/src/output crates/durable/src
set -euo pipefail

targets=(aarch64-apple-darwin x86_64-pc-windows-msvc)
[ "${1:-}" = --short ] || targets+=(x86_64-pc-windows-gnu)

# A check needs no C objects, and compiling them would need each system's SDK. So the build script
# of ring is overridden by its `links` name, and blake3 uses its Rust implementation.
ring=$(sed -n '/^name = "ring"$/{n;s/^version = "\(.*\)"$/\1/p}' Cargo.lock)
export CARGO_FEATURE_PURE=1

options=()
for target in "${targets[@]}"; do
  if [[ -d $(rustc --print target-libdir --target "$target") ]]; then
    echo "Checking $target"
    options+=(--target "$target" --config "target.$target.ring_core_${ring//./_}_.rustc-link-lib=[]")
  else
    echo "SKIPPED: needs \`rustup target add $target\`"
  fi
done

((${#options[@]} > 0)) || exit 3

cargo clippy --locked --keep-going --package reelmesh --no-default-features "${options[@]}" -- -D warnings
