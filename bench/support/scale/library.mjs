// Fills a library through the CLI and the API, with camera cards in four projects, comments and review links.
//
// A card has 30% videos, 60% sidecar files, 5% SRT files and 5% PDF files, with the same names on every card.
// Each file is unique and fits into one disk block. Only the videos of the setup are rendered; the others stay queued.

import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { freeBox, writeInFolder } from "../../../tests/support/files.mjs";
import { choosePassword, cookieOf } from "../../../tests/support/people.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { Client } from "./client.mjs";
import { KeptCluster } from "./cluster.mjs";

export const PASSWORD = "a library of many small files";
export const SUBTITLES = "1\n00:00:00,100 --> 00:00:00,400\nharbour";

/** Changes that the catalogue has to undo, each with a similar one that it accepts. `$n` must be new each time. */
export const REFUSALS = {
  "A refused change": {
    refused: 'editor: PATCH /videos/$video {"filename":"refused-$n.mp4"}',
    accepted: 'editor: PATCH /videos/$unshared {"filename":"accepted-$n.mp4"}',
  },
  "A transaction that fails midway": {
    refused: 'editor: PATCH /fields {"videos":["$unshared","$readOnly"],"fields":{"artist":"refused $n"}}',
    accepted: 'editor: PATCH /fields {"videos":["$unshared","$video"],"fields":{"artist":"accepted $n"}}',
  },
};

const PROJECTS = 4;
/** The smallest card that has each kind of file. */
const CARD_UNIT = 20;
/** Only rendered videos take comments, and each has a limit, so larger libraries get no further comments. */
const COMMENTED_FILES_MAX = 100_000;
const COMMENTED_VIDEOS = 6;

const SETUP = [
  'POST /videos/$video/clips {"in_frame":0,"out_frame":10,"render":true} => clip=id',
  'POST /videos/$video/proxies {"preset":"prores-proxy"} => proxy=id',
  'POST /stringouts {"name":"Selects","project":"$project0","items":[{"video":"$video"}]} => stringout=id',
  "POST /stringouts/$stringout/render",
  `POST /videos/$video/transcripts/import?filename=video.en.srt ${SUBTITLES} => transcript=id`,
  'POST /bins {"name":"Client","project":"$project0"} => sharedBin=id',
  'POST /labels {"videos":["$video"],"add_bins":["$sharedBin"]}',
  'POST /shares {"title":"All","items":[{"bin":"$sharedBin"}]} => binUrl=url',
  // The link to the bin shows only its newest videos.
  'POST /shares {"title":"One","items":[{"video":"$video"}]}',
];

export class Library {
  #scratch = temporaryFolder("cards");

  /** Starts the nodes in `folder`, and sets up a library if there is none. `extraFiles` adds sidecar files to cards. */
  static async open(program, folder, names, cardFiles, extraFiles = 0) {
    if (!(cardFiles > 0) || cardFiles % CARD_UNIT) throw new Error(`--card must be a multiple of ${CARD_UNIT}`);
    const cluster = await KeptCluster.open(program, folder, names);
    const client = new Client(cluster.nodes[0], cluster.state.variables);
    const library = Object.assign(new Library(), { cluster, client });
    cluster.state.cardFiles ??= cardFiles;
    cluster.state.extraFiles ??= extraFiles;
    if (!cluster.state.variables) await library.#setUp();

    await cluster.startNodes();
    for (const name of ["admin", "editor"]) {
      const response = await client.send(`guest: POST /session {"name":"${name}","password":"${PASSWORD}"}`);
      if (!response.ok) throw new Error(`${name} can't sign in: ${response.text}`);
      client.variables[name] = cookieOf(response);
    }
    return library;
  }

  /** The files on the cards of `fill`. */
  get files() {
    const { cards, cardFiles, extraFiles } = this.cluster.state;
    return cards * (cardFiles + extraFiles);
  }

  /** Adds cards until there are `files` files. An interrupted card is uploaded again, which completes it. */
  async fill(files, afterCard = () => {}) {
    const { state } = this.cluster;
    while (this.files < files) {
      const started = performance.now();
      const name = `A${String(state.cards).padStart(4, "0")}`;
      const project = `project${state.cards % PROJECTS}`;
      await this.uploadCard(name, state.cardFiles, project);
      await this.#review(name, project);
      state.cards += 1;
      this.cluster.save();

      const ms = Math.round(performance.now() - started);
      if (state.cards % 20 === 0) console.error(`${this.files} of ${files} files; the last card took ${ms} ms`);
      await afterCard();
    }
  }

  async uploadCard(name, files, project) {
    const folder = join(this.#scratch, name);
    const write = (path, content) => writeInFolder(join(folder, path), content);
    for (let index = 0; index < (files * 3) / 10; index += 1) {
      const stem = `C${String(index + 1).padStart(4, "0")}`;
      const id = `${name} ${stem}`;
      write(`CLIP/${stem}.MP4`, this.uniqueVideo(id));
      write(`CLIP/${stem}M01.XML`, `<?xml version="1.0"?><NonRealTimeMeta id="${id}"/>`);
      write(`CLIP/${stem}R01.BIM`, `metadata of ${id}`);
      if (index % 6 > 0) continue;
      write(`CLIP/${stem}.srt`, `${SUBTITLES} ${id}\n`);
      write(`REPORTS/${stem}.pdf`, `%PDF-1.4\n% ${id}\n%%EOF\n`);
    }
    for (let index = 0; index < this.cluster.state.extraFiles; index += 1) {
      write(`EXTRA/E${index}.BIM`, `metadata ${index} of ${name}`);
    }
    await this.#upload([folder], project, "--detect", "all", "--field", `batch=${name}`);
    rmSync(folder, { recursive: true });
  }

  uniqueVideo(id) {
    this.template ??= readFileSync(join(this.cluster.folder, "template.mp4"));
    return Buffer.concat([this.template, freeBox(Buffer.from(id))]);
  }

  #upload(paths, project, ...options) {
    const { node, variables } = this.client;
    const words = ["upload", ...paths, "--project", variables[project], "--server", node.url, ...options];
    return run(node.program, words, { env: { ...process.env, REELMESH_TOKEN: variables.admin } });
  }

  /** Adds a card's links and comments. The idempotency keys stop a resumed fill from adding them twice. */
  async #review(name, project) {
    const { cards, cardFiles } = this.cluster.state;
    const page = await this.client.must(`GET /videos?field=batch%3D${name}&sort=filename&limit=200`);
    const videos = page.items.filter(({ filename }) => filename.endsWith(".MP4")).map(({ id }) => id);
    if (videos.length === 0) throw new Error(`the card ${name} has no videos`);

    const requests = [videos.slice(0, 10), videos.slice(-10)].map(
      (linked) => `POST /shares ${JSON.stringify({ title: name, items: linked.map((video) => ({ video })) })}`,
    );
    if (project === "project0") requests.push(`POST /labels ${JSON.stringify({ videos, add_bins: ["$sharedBin"] })}`);
    const comments = this.files < COMMENTED_FILES_MAX ? cardFiles / CARD_UNIT : 0;
    for (let index = 0; index < comments; index += 1) {
      requests.push(`POST /videos/$cut${cards % COMMENTED_VIDEOS}/markers {"in_frame":1,"text":"Use ${name}"}`);
    }
    const send = (request, index) => this.client.must(request, { headers: { "idempotency-key": `${name}-${index}` } });
    await Promise.all(requests.map(send));
  }

  async #setUp() {
    const { cluster, client } = this;
    const { section } = client.node;
    client.node.section = "";
    await cluster.form();

    await this.#addUsersAndProjects();
    await this.#addRenderedMedia();
    for (const request of SETUP) await client.must(request);
    for (const path of ["/clips/$clip", "/proxies/$proxy", "/stringouts/$stringout"]) {
      await until(`${path} is ready`, async () => (await client.must(`GET ${path}`)).status === "ready", 300, 250);
    }

    await cluster.stopNodes();
    client.node.section = section;
    cluster.state.variables = { ...client.variables };
    cluster.save();
  }

  /** The editor edits two projects in which editors can't share, views the third, and can't see the fourth. */
  async #addUsersAndProjects() {
    const { client } = this;
    const admin = await client.must('guest: POST /people {"name":"admin","is_admin":true}');
    client.variables.admin = await choosePassword(client.node.url + admin.path, PASSWORD);
    const editor = await client.must('POST /people {"name":"editor"} => editorId=person.id');
    await choosePassword(client.node.url + editor.path, PASSWORD);

    for (let index = 0; index < PROJECTS; index += 1) {
      await client.must(`POST /projects {"name":"Production ${index}"} => project${index}=id`);
    }
    for (const [index, role] of ["editor", "editor", "viewer"].entries()) {
      await client.must(`PUT /projects/$project${index}/members/$editorId {"level":"${role}"}`);
      await client.must(`PATCH /projects/$project${index} {"editors_share":false}`);
    }
  }

  /** Each file's ID becomes the variable with its name. */
  async #addRenderedMedia() {
    const file = (name) => join(this.#scratch, name);
    mkdirSync(file("shot"));
    await run("ffmpeg", [
      ...["-f", "lavfi", "-i", "color=gray:s=128x72:r=25:d=1", "-f", "lavfi", "-i", "sine=r=48000:d=1"],
      ...["-map", "0", join(this.cluster.folder, "template.mp4"), "-map", "1", file("recording.wav")],
      ...["-map", "0", "-frames:v", "3", file("shot/sequence.%04d.png")],
    ]);
    const video = (name) => {
      writeInFolder(file(`${name}.mp4`), this.uniqueVideo(name));
      return file(`${name}.mp4`);
    };

    const cuts = Array.from({ length: COMMENTED_VIDEOS }, (_, index) => `cut${index}`);
    const videos = ["video", "unshared", "graded", ...cuts].map(video);
    await this.#upload([...videos, file("recording.wav")], "project0", "--wait");
    await this.#upload([file("shot/sequence.####.png")], "project0", "--wait");
    await this.#upload([video("readOnly")], "project2", "--wait");
    const { items } = await this.client.must("GET /videos");
    for (const { id, filename } of items) this.client.variables[filename.split(".")[0]] = id;
  }
}
