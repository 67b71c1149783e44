#!/usr/bin/env bash
# Measures the figures quoted in the documentation. Compare ratios, because absolute figures depend
# on the machine and its load.
set -euo pipefail
cd "$(dirname "$0")/.."

program=target/release/reelmesh
footage=${FOOTAGE:-target/footage}

step() { printf '\n== %s\n' "$*"; }

scripts/quality-clips.sh "$footage"
clip=$footage/clip-60s-1080p30.mp4

step "Library: start and memory with 1 000 000 videos; lists out of 100 000 during uploads and renders"
node scripts/bench-library.mjs "$program" "$footage/kinds/talk.mp4" ${OLDER:+--older "$OLDER"}

step "List: a filtered, sorted page of 50 out of 100 000 and 1 000 000 videos"
target/release/examples/list_bench

step "List over HTTP: a page of 50 out of 100 000 videos, for members of 1, 20 and 100 projects"
target/release/examples/access_bench

step "Commits: one voter, sled with fdatasync"
target/release/examples/commit_bench

step "Commits and reads: three nodes beside a three-node etcd, fsync on the same disk; hand-over, frozen follower"
target/release/examples/cluster_bench --etcd "${ETCD:-target/etcd/usr/bin/etcd}"

step "Upload over QUIC on loopback, with hash and fsync"
node scripts/bench-upload.mjs "$program"

step "Upload over HTTP beside @tus/server, taking over a stale lock, memory of 200 uploads at once"
node scripts/bench-tus.mjs "$program"

step "4000 open pages, 500 uploads at once, and health checks"
node scripts/bench-pages.mjs "$program"

step "Sign-in: a known name beside an unknown one, and lists while 100 people sign in"
node scripts/bench-sign-in.mjs "$program"

step "Render: 60 s of 1080p, four rungs"
node scripts/bench-render.mjs "$program" "$clip"

step "Bits of the ladder beside one bit rate for all, by SSIM and VMAF, for ten kinds of clips"
node scripts/bench-quality.mjs "$program" "$footage/kinds"

step "Render: the 60 s on 1, 2 and 4 nodes, each with the same share of the processors"
node scripts/bench-nodes.mjs "$program" "$clip" || [ $? -eq 3 ]

step "First picture in a browser after the end of an upload"
for ending in mkv ts; do
  ffmpeg -v error -y -i "$clip" -c copy "${clip%.mp4}.$ending"
  node scripts/bench-first-frame.mjs "$program" "${clip%.mp4}.$ending"
done

step "First picture in a browser during the upload of an MP4 file"
for _ in 1 2 3; do node scripts/early-test.mjs "$program" --by command; done

step "A segment of 1 MB beside nginx; HTTP/3 beside HTTP/2"
node scripts/bench-edge.mjs "$program"

step "Requests at a node and at its origin for 1000 viewers behind nginx and Varnish"
scripts/store-test.sh --only-install moto
node scripts/cdn-test.mjs "$program" s3

step "Edit proxies, subclips, posters and sprite sheets beside ffmpeg"
node scripts/bench-edit.mjs "$program" "$clip" "$footage/long-gop-60s-1080p30.mp4"

step "Lighthouse, throttled telephone, on the library and on a video"
node scripts/lighthouse.mjs "$program"
