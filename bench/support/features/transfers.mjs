// The rows that move or hash files, and those that time one call of the CLI.

import { API, CURL, hasFiles, SAVE, video } from "./media.mjs";
import { input } from "./shell.mjs";

/** Prints a tiny video with `bytes` random bytes in a box that players ignore, so that rendering it costs nothing. */
function padded(bytes) {
  const size = (bytes + 8).toString(16).padStart(8, "0").replace(/../g, "\\x$&");
  return `{ cat ${video("tiny", 1)}; printf '${size}free'; head -c ${bytes} /dev/urandom; }`;
}
const largeFile = (scale) => input(`large-${scale}.mp4`, `${padded(scale * 1e8)} >"$OUT"`);
const SPLIT = 'split -b 64K --additional-suffix .bin - "$OUT/"';
const smallFiles = (scale) => input(`card-${scale}`, `mkdir "$OUT"; head -c ${3200 * scale}K /dev/urandom | ${SPLIT}`);
const isSame = (command, file) => [`${command} | cmp - ${file} && echo same`, "same"];

function uploads(scale) {
  const file = largeFile(scale);
  const cli = ["the CLI", `reelmesh upload ${file}`];
  const isStored = isSame("reelmesh download large -o stored.mp4 >/dev/null; cat stored.mp4", file);
  // With `--data-binary`, curl would first read the whole file into memory.
  const tus = `${CURL} -X POST -T ${file} -H Expect: -H 'Tus-Resumable: 1.0.0' -H "Upload-Length: $(stat -c %s ${file})" \
    -H 'Upload-Metadata: filename ${btoa("large.mp4")}' -H 'Content-Type: application/offset+octet-stream' ${API}/uploads`;
  const withChecksums = (hash) => {
    const card = input(`${hash}-${scale}`, `mkdir "$OUT"; ln ${file} "$OUT"; ascmhl create -n -h ${hash} "$OUT"`);
    const ours = `reelmesh upload ${card} --wait-safe`;
    const peer = ["ascmhl, then a plain upload", `ascmhl verify ${card}; ${ours} --detect none`];
    const isSafe = [`reelmesh cards ls --json | grep -c '"safe_to_erase":true'`, 1];
    return [`upload-checksum-${hash}`, ours, peer, isSafe];
  };
  return {
    size: `${100 * scale} MB`,
    outputMb: 100 * scale,
    isolates: true,
    rows: [
      ["upload-python-file", `client 'upload("${file}")'`, cli, isStored],
      ["upload-http-file", tus, cli, isStored],
      withChecksums("md5"),
      withChecksums("xxh64"),
    ],
  };
}

function smallUploads(scale) {
  const card = smallFiles(scale);
  const isStored = [`reelmesh cards download card-${scale} -o stored >/dev/null; ls stored/*.bin | wc -l`, 50 * scale];
  const cli = ["the CLI", `reelmesh upload ${card}`];
  const row = ["upload-python-small-files", `client 'upload_folder("${card}")'`, cli, isStored];
  return { size: `${50 * scale} files of 64 KiB`, isolates: true, rows: [row] };
}

/** The node verifies an original's BLAKE3 hash while it reads it, so the peers that read the file compute that too. */
function downloads(scale) {
  const file = largeFile(scale);
  const checksum = (hash) => [
    `checksum-${hash}`,
    `reelmesh show large --mhl --hash ${hash} >out/large.mhl`,
    [`${hash}sum, b3sum`, `${hash}sum ${file}; b3sum ${file}`],
    [`grep -c $(${hash}sum ${file} | cut -d' ' -f1) out/large.mhl`, 1],
  ];
  const cli = "reelmesh download large -o out/large.mp4";
  const http = `${CURL} -o out/large.mp4 ${API}/videos/$(<id)/original`;
  const local = `${CURL} -o out/large.mp4 "file://$PWD/${file}"`;
  const isSaved = isSame("cat out/large.mp4", file);
  const zip = ["zip -0, b3sum, sync", `zip -q -0 out/large.zip ${file}; ${SAVE}`];
  return {
    size: `${100 * scale} MB`,
    outputMb: 100 * scale,
    prepare: `reelmesh upload ${file} --wait; reelmesh ls --json | jq -r .id >id`,
    rows: [
      ...["xxh128", "xxh64", "md5"].map(checksum),
      ["download-cli-file", cli, ["curl, b3sum, sync", `${http}; ${SAVE}`], isSaved],
      ["download-http-file", `${http}; sync`, ["curl from a file, b3sum, sync", `${local}; ${SAVE}`], isSaved],
      [
        "download-python-file",
        `client "download(client.get_video('$(<id)'), 'out/large.mp4')"`,
        ["the CLI", cli],
        isSaved,
      ],
      ["download-zip-file", "reelmesh download large -o out/large.zip", zip, isSame("unzip -p out/large.zip", file)],
    ],
  };
}

function cardDownloads(scale) {
  const [card, count] = [smallFiles(scale), 50 * scale];
  const copy = ["cp, ascmhl, b3sum, sync", `cp -r ${card}/. out; ascmhl create -n -h xxh128 out; ${SAVE}`];
  const zip = ["zip -0, b3sum, sync", `zip -q -0 -r out/card.zip ${card}; ${SAVE}`];
  const download = `reelmesh cards download card-${scale} -o`;
  return {
    size: `${count} files of 64 KiB`,
    prepare: `reelmesh upload ${card}`,
    rows: [
      ["download-all", "reelmesh download --all -o out", copy, hasFiles("*.bin", count)],
      ["download-card-folder", `${download} out`, copy, hasFiles("*.bin", count)],
      ["download-card-zip", `${download} out/card.zip`, zip, ["unzip -t out/card.zip | grep -c 'bin *OK'", count]],
    ],
  };
}

function calls(scale) {
  const count = 10 * scale;
  const videos = input(
    `videos-${count}`,
    `mkdir "$OUT"; for n in {1..${count}}; do ${padded(16)} >"$OUT/take$n.mp4"; done`,
  );
  const row = (name, words, peer, pattern, lines) => [
    `start-${name}`,
    `reelmesh ${words} >out/text`,
    ["curl", `${CURL} ${peer} >out/text`],
    [`grep -c -m ${lines} '${pattern}' out/text`, lines],
  ];
  return {
    size: `${count} videos`,
    calls: 20,
    prepare: `reelmesh upload ${videos}/* --wait; reelmesh show take1.mp4 --json | jq -r .id >id`,
    rows: [
      row("ls", "ls", `${API}/videos?limit=${count}`, "take[0-9]*.mp4", count),
      row("show", "show take1.mp4", `${API}/videos/$(<id)`, "take1.mp4", 1),
      row("help", "--help", "--help", "^Usage:", 1),
    ],
  };
}

export const TRANSFERS = [uploads, smallUploads, downloads, cardDownloads, calls];
