// The data that tests start with. A seed is built once per run through the API of a real node. Each test then starts its
// own node on a copy of that node's data folder, which takes less than a second.

import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { TestNode } from "../../../tests/support/node.mjs";
import { choosePassword } from "../../../tests/support/people.mjs";
import { atExit } from "../../../tests/support/process.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { BINARY, Client } from "./client.mjs";
import { addLongNames } from "./long-names.mjs";
import { makeRecording, makeSpeech, makeVideo } from "./media.mjs";
import { makeNumbered } from "./numbered.mjs";

export const NODE_NAME = "studio-1";
export const PASSWORD = "correct horse battery";
/** The number of videos in the `library` seed. */
export const VIDEO_COUNT = 24;

/** Every start would test the hardware encoders. */
export const SETTINGS = '[render]\nhardware = "never"';

/** A ladder that gives small videos several renditions. They take a fraction of the time to render. */
const ladder = (...heights) =>
  `ladder = [${heights.map((height) => `{ height = ${height}, video_kbps = ${8 * height} }`)}]`;

const FX6 = { "com.apple.quicktime.make": "Sony", "com.apple.quicktime.model": "FX6" };

/** The videos that play, oldest first. Each has 200 frames and starts at 01:00:00:00. */
const VIDEOS = {
  log: ["Trailer_v07.mov", { metadata: { "com.arri.camera.ColorGammaSxS": "LOG-C" } }],
  sameCamera: ["Market evening.mov", { metadata: FX6 }],
  silent: ["Market morning.mov", { metadata: FX6 }],
  multitrack: ["SC014_TK05.mov", { tracks: ["Boom", "Lav 1", "Lav 2"] }],
  second: ["A003_C011.mov", { tracks: ["Mix"] }],
  main: ["A003_C012.mov", { tracks: ["Mix"] }],
};

/**
 * `build` returns data for the tests, which is merged with that of the seed named in `from`. `render` has more lines for
 * that section of the settings, and `section` for the node's.
 */
const SEEDS = {
  /** No videos. The node has already tested its encoders. */
  empty: { build: (node) => node.encoders() },

  /** No videos. A 180p video is copied for its top rendition, and encoded for two more. */
  ladder: { render: ladder(180, 144, 90), build: (node) => node.encoders() },

  /** No videos. The node encodes all renditions in one slot, so a long video stays in rendering for the whole test. */
  slow: {
    render: `${ladder(360, 270, 180)}\nkeep_top = "never"`,
    section: "slots = 1",
    build: (node) => node.encoders(),
  },

  /** One lazy video in 180p, whose frames show their numbers. */
  lazy: {
    render: `${ladder(180, 144, 90)}\nlazy = "always"\nkeep_top = "never"`,
    async build(node, api) {
      const file = join(node.folder, "numbered.mp4");
      await makeNumbered(file, "25/1", 500, { times: 0.5, seconds: 20 });
      return { videos: { main: await api.waitForVideo(await api.upload(file)) } };
    },
  },

  /** Newest first: the six `VIDEOS`, two files that failed, and unfinished uploads. There are no users. */
  library: {
    from: "empty",
    async build(node, api) {
      for (let number = 1; number <= VIDEO_COUNT - 8; number += 1)
        await api.startUpload(`Archive reel ${String(number).padStart(2, "0")}.mov`);
      const videos = {};
      for (const key of ["truncated", "failed"]) {
        const file = join(node.folder, `Card ${key}.mov`);
        writeFileSync(file, `This is not a video: ${key}`);
        videos[key] = await api.waitForVideo(await api.upload(file), "failed");
      }
      const ids = {};
      for (const [key, [name, options]] of Object.entries(VIDEOS))
        ids[key] = await api.upload(await makeVideo(join(node.folder, name), options));
      for (const [key, id] of Object.entries(ids)) videos[key] = await api.waitForVideo(id);
      return { videos };
    },
  },

  /** The library, on a node with an empty folder as the archive `nas`. */
  archive: { from: "library", archive: "nas", build: () => ({}) },

  /** The library with three users and a second project. Ana is an administrator, and tests are signed in as her. */
  team: {
    from: "library",
    async build(node) {
      const invite = (...args) => choosePassword(node.command(["users", "add", ...args]), PASSWORD);
      const sessions = {
        ana: await invite("ana@studio.example", "--full-name", "Ana Sá", "--admin"),
        ben: await invite("ben@studio.example", "--full-name", "Ben Ito"),
        kim: await invite("kim@studio.example"),
      };
      node.command(["projects", "add", "Coast"]);
      node.command(["projects", "member", "Coast", "ben@studio.example", "editor"]);
      node.command(["projects", "member", "Library", "ben@studio.example", "editor"]);
      node.command(["projects", "member", "Library", "kim@studio.example", "reviewer"]);
      return { sessions };
    },
  },

  /** The team, with an archive and long names for everything. */
  longNames: { from: "team", archive: "nas", build: addLongNames },

  /**
   * Five videos, each with a separate recording that starts one second earlier. `T01.WAV` is synced. The timecode of the
   * others contradicts their waveform, so a user has to confirm them.
   */
  recordings: {
    from: "empty",
    async build(node, api) {
      const ids = {};
      for (let take = 1; take <= 5; take += 1) {
        const path = (extension) => join(node.folder, `T0${take}.${extension}`);
        const speech = makeSpeech(path("raw"), 18, take);
        const options = {
          speech,
          timecode: `0${take}:00:${take === 1 ? "01" : "09"}:00`,
          metadata: { "com.arri.camera.ColorGammaSxS": take === 2 ? "LOG-C" : "" },
        };
        ids[`take${take}`] = await api.upload(await makeVideo(path("mov"), options), `Take ${take}.mov`);
        await api.upload(await makeRecording(path("WAV"), speech, take));
      }
      await until(
        "all recordings are matched",
        async () => (await api.list("/synced-sound")).length === 5,
        180,
      );
      const videos = {};
      for (const [key, id] of Object.entries(ids)) videos[key] = await api.waitForVideo(id);
      return { videos };
    },
  },
};

/** Starts a node with the data of a seed. Seeds are kept in the folder `cache`, and built when first needed. */
export async function startSeeded(name, cache) {
  const folder = join(cache, name);
  const lock = `${folder}.lock`;
  // If another worker is building the seed, wait for it. `mkdirSync` returns a path only if it created the folder.
  await until(`the seed "${name}" is unlocked`, () => mkdirSync(lock, { recursive: true }), 300);
  // Playwright ends a worker whose test has timed out. Its lock would block all later tests.
  const forget = atExit(() => rmdirSync(lock));
  try {
    if (!existsSync(join(folder, "seed.json"))) await buildSeed(name, cache);
  } finally {
    forget();
    rmdirSync(lock);
  }
  const node = await createNode(name);
  cpSync(join(folder, "data"), node.data, { recursive: true, preserveTimestamps: true });
  await node.start();
  node.seed = JSON.parse(readFileSync(join(folder, "seed.json"), "utf8"));
  return node;
}

async function createNode(seed) {
  const { render = "", section = "", archive } = SEEDS[seed];
  const node = await TestNode.create(BINARY, NODE_NAME, { settings: `${SETTINGS}\n${render}`, section });
  if (archive) {
    const folder = join(node.folder, archive);
    mkdirSync(folder);
    appendFileSync(
      node.config,
      `\n[cluster]\narchive_copies = 1\n[[archive]]\nname = "${archive}"\nurl = "${folder}"\n`,
    );
  }
  return node;
}

async function buildSeed(name, cache) {
  const { from, build } = SEEDS[name];
  const node = from ? await startSeeded(from, cache) : await createNode(name);
  try {
    if (!from) await node.start();
    const seed = { ...node.seed, ...(await build(node, new Client(node.url))) };
    await node.stop();
    // In a copy at another path, the markers would look like another node's, and block deletions until they expire.
    const filter = (path) => basename(path) !== ".reelmesh-owners";
    cpSync(node.data, join(cache, name, "data"), { recursive: true, preserveTimestamps: true, filter });
    writeFileSync(join(cache, name, "seed.json"), JSON.stringify(seed));
  } finally {
    await node.remove();
  }
}
