// The HTTP API of a node, as far as the pages use it, over the mock's data.

import * as access from "./access.ts";
import { createReadStream, existsSync, statSync, readFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { extname, join, normalize } from "node:path";
import { zipSync } from "fflate";
import { matches, NO_FILTER, type VideoFilter } from "../src/api/filter.ts";
import type { ConfirmedCuts, SoundChoice } from "../src/api/types.ts";
import {
  EXPORT_FORMATS,
  type Clip,
  type EventData,
  type Job,
  type JobLog,
  type Video,
} from "../src/api/types.ts";
import { Db, MEDIA, MICROPHONES, type ClipWish } from "./db.ts";
import { drawn } from "./drawn.ts";
import { folders } from "./folders.ts";
import { makeClips, readList, writeList } from "./imports.ts";
import { Looks } from "./looks.ts";
import { previewMove } from "./moves.ts";
import { Notes } from "./notes.ts";
import { Proxies } from "./proxies.ts";
import { Shares } from "./shares.ts";
import { SyncedSounds } from "./synced.ts";

const TYPES: Record<string, string> = {
  ".m3u8": "application/vnd.apple.mpegurl",
  ".m4s": "video/mp4",
  ".mp4": "video/mp4",
  ".jpg": "image/jpeg",
};

/** `MOCK_SLOW_MS` makes every answer late; `MOCK_FAIL=1` makes the API fail. */
const SLOW_MS = Number(process.env["MOCK_SLOW_MS"] ?? 0);
const FAIL = process.env["MOCK_FAIL"] === "1";
/** Bytes per second that uploads are taken at; 0 is as fast as they come. */
const UPLOAD_RATE = Number(process.env["MOCK_UPLOAD_RATE"] ?? 0);

/** A node refuses any other parameter of a list of videos. */
const LISTED_BY = new Set([...Object.keys(NO_FILTER), ...["blake3", "limit", "cursor", "offset"]]);

interface Upload {
  length: number;
  offset: number;
  filename: string;
}

export function makeHandlers() {
  const followers = new Set<ServerResponse>();
  let eventId = 0;
  const tell = <Name extends keyof EventData>(name: Name, data: EventData[Name]) => {
    eventId += 1;
    for (const follower of followers)
      follower.write(`id: ${eventId}\nevent: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
  };
  const db = new Db(tell);
  const notes = new Notes(db, tell);
  const proxies = new Proxies(db, tell);
  const shares = new Shares(db, tell);
  const synced = new SyncedSounds(db);
  const looks = new Looks(db);
  const team = new access.Team();
  const uploads = new Map<string, Upload>();
  let uploadId = 0;

  const json = (response: ServerResponse, body: unknown, status = 200) => {
    response.writeHead(status, { "content-type": "application/json" });
    response.end(JSON.stringify(body));
  };
  const problem = (response: ServerResponse, status: number, code: string, detail: string) => {
    response.writeHead(status, { "content-type": "application/problem+json" });
    response.end(JSON.stringify({ type: "about:blank", title: "Refused", status, detail, code }));
  };

  return async function handle(request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    const url = new URL(request.url ?? "/", "http://mock");
    const path = url.pathname;
    if (path.startsWith("/hls/")) {
      media(path, url.searchParams, request, response);
      return true;
    }
    if (path.startsWith("/mock/nodes/") && request.method === "POST") {
      // The stories make a node die by this, and come back.
      const [, , , name = "", state = "away"] = path.split("/");
      const known = db.changeNode(name, { state, leader: false, seen_at: new Date().toISOString() });
      response.writeHead(known ? 204 : 404).end();
      return true;
    }
    if (path.startsWith("/mock/upgrade/") && request.method === "POST") {
      // The next version of the program starts on this node.
      const known = db.upgradeNode(path.split("/")[3] ?? "");
      response.writeHead(known ? 204 : 404).end();
      return true;
    }
    if (path.startsWith("/mock/recordings/") && request.method === "POST") {
      // So many recordings, each with a video.
      synced.record(Number(path.split("/")[3]));
      response.writeHead(204).end();
      return true;
    }
    if (path === "/healthz") {
      json(response, { ok: true });
      return true;
    }
    if (!path.startsWith("/api/v1/")) return false;
    const [, , , room, id, verb, member] = path.split("/");
    const method = request.method ?? "GET";
    if (SLOW_MS > 0) await new Promise((wake) => setTimeout(wake, SLOW_MS));
    if (FAIL) {
      problem(
        response,
        503,
        "no_leader",
        "This cluster has no leader just now: fewer than half of its voters are up. Start the others, or look at their logs.",
      );
      return true;
    }
    if (room === "trash" && id === "comments") {
      const answer = notes.trashed(method, verb);
      if (answer.code) problem(response, answer.status, answer.code, String(answer.body));
      else if (answer.body === undefined) response.writeHead(answer.status).end();
      else json(response, answer.body, answer.status);
      return true;
    }
    if (room === "projects" && id && verb === "videos" && method === "POST") {
      const { videos } = (await body(request)) as { videos: string[] };
      const preview = previewMove(db, notes, shares, id, videos);
      if (member === "preview") json(response, preview);
      else {
        for (const video of preview.videos) db.change(video.id, { project: id });
        response.writeHead(204).end();
      }
      return true;
    }
    if (method === "GET" && room === "trash") {
      const items = [...access.trashed(db.trash.values()), ...access.TRASH];
      json(response, { items, next_cursor: null, total: items.length });
      return true;
    }
    if (room === "sign-in" && id === "oidc" && method === "POST") {
      team.connect();
      response.writeHead(303, { location: "/account" }).end();
      return true;
    }
    if (["me", "people", "groups", "projects", "rules", "trail", "webhooks"].includes(room ?? "")) {
      const wish = ["POST", "PUT", "PATCH"].includes(method) ? await body(request) : {};
      const answer = team.answer(method, room ?? "", id, member, wish as object);
      if (!answer) problem(response, 404, "not_found", "There is nothing at this address.");
      else if (answer.body === undefined) response.writeHead(answer.status).end();
      else json(response, answer.body, answer.status);
      return true;
    }
    if (verb === "people") {
      json(response, team.answer("GET", "people")?.body);
      return true;
    }
    if (["proxies", "presets"].includes(room ?? "") || verb === "proxies") {
      const wish = method === "POST" ? await body(request) : {};
      const answer = proxies.answer(method, room ?? "", id, verb, wish);
      if (!answer) problem(response, 404, "not_found", "There is nothing at this address.");
      else if (answer.code) problem(response, answer.status, answer.code, String(answer.body));
      else if (answer.body === undefined) response.writeHead(answer.status).end();
      else json(response, answer.body, answer.status);
      return true;
    }
    if (room === "luts" || verb === "look") {
      const answer =
        id && verb === "look"
          ? looks.choose(id, (await body(request)) as Parameters<Looks["choose"]>[1])
          : looks.answer(method, id, url.searchParams, method === "POST" ? await text(request) : "");
      if (answer.code) problem(response, answer.status, answer.code, String(answer.body));
      else if (room === "luts" && id) {
        response.writeHead(200, {
          "content-type": "text/plain; charset=utf-8",
          "content-disposition": `attachment; filename="${id}.cube"`,
        });
        response.end(answer.body);
      } else json(response, answer.body, answer.status);
      return true;
    }
    if (room === "shares" || ["versions", "verdicts", "reviewers"].includes(verb ?? "")) {
      const wish = ["POST", "PUT", "PATCH"].includes(method) ? await body(request) : {};
      const answer = shares.answer(method, room ?? "", id, verb, wish);
      if (!answer) problem(response, 404, "not_found", "There is nothing at this address.");
      else if (answer.code) problem(response, answer.status, answer.code, String(answer.body));
      else if (answer.body === undefined) response.writeHead(answer.status).end();
      else json(response, answer.body, answer.status);
      return true;
    }
    const noting = ["facets", "labels", "bins", "searches", "markers", "comments"].includes(room ?? "");
    if (noting || verb === "markers" || verb === "clip-order") {
      const wish = ["POST", "PUT", "PATCH"].includes(method) ? await body(request) : {};
      const answer = notes.answer(method, room ?? "", id, verb, wish);
      if (!answer) problem(response, 404, "not_found", "There is nothing at this address.");
      else if (answer.code) problem(response, answer.status, answer.code, String(answer.body));
      else if (answer.body === undefined) response.writeHead(answer.status).end();
      else json(response, answer.body, answer.status);
      return true;
    }
    if (room === "synced-sound") {
      json(response, { items: synced.list(url.searchParams) });
      return true;
    }
    if (verb === "synced-sound" && method === "DELETE") {
      synced.reject(id ?? "", member ?? "");
      response.writeHead(204).end();
      return true;
    }
    if (verb === "synced-sound" && method === "PUT") {
      const item = synced.confirm(id ?? "", member ?? "", (await body(request)) as SoundChoice);
      if (item) json(response, item);
      else problem(response, 404, "video_not_found", "There is no video with this id.");
      return true;
    }
    if (room === "folders") {
      json(response, { items: folders(db.videos.values(), url.searchParams.get("within")) });
      return true;
    }
    if (room === "events") {
      response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
      response.write(": hello\n\n");
      followers.add(response);
      request.on("close", () => followers.delete(response));
    } else if (room === "videos" && !id) {
      const unknown = [...url.searchParams.keys()].find((name) => !LISTED_BY.has(name));
      if (unknown) problem(response, 400, "bad_query", `The query is wrong: unknown field ${unknown}.`);
      else json(response, listVideos(db, url.searchParams, notes.places()));
    } else if (room === "videos" && id && verb === "original") {
      response.writeHead(200, { "content-type": "application/octet-stream" });
      response.end("original");
    } else if (room === "archive" && method === "POST") {
      await archive(db, request, response);
    } else if (room === "videos" && id && verb === "restore" && method === "POST") {
      if (db.restore(id)) json(response, db.videos.get(id));
      else problem(response, 404, "video_not_found", "There is no video with this id.");
    } else if (room === "videos" && id && verb === "probe") {
      json(response, db.probe(id));
    } else if (room === "videos" && id && verb === "clips" && method === "POST") {
      await createClip(request, response, id);
    } else if (room === "videos" && id && verb === "export") {
      exported(response, [id], url.searchParams.get("format") ?? "");
    } else if (room === "export" && url.searchParams.has("videos")) {
      const ids = url.searchParams.get("videos")?.split(",") ?? [];
      exported(response, ids, url.searchParams.get("format") ?? "");
    } else if (room === "imports" && method === "POST") {
      await imports(request, response, id, url.searchParams);
    } else if (room === "clips" && id) {
      await clip(request, response, id, verb);
    } else if (room === "videos" && id && verb === "render" && method === "POST") {
      const { missing = false } = (await body(request)) as { missing?: boolean };
      const video = db.videos.get(id);
      if (!video) problem(response, 404, "video_not_found", "There is no video with this id.");
      else if (video.status !== "ready")
        problem(
          response,
          409,
          "not_finished",
          "This video is not finished yet: it is rendered already, or will be.",
        );
      else {
        if (!missing) db.renderVideo(id);
        json(response, { renditions: !missing, clips: 0, proxies: 0 });
      }
    } else if (room === "videos" && id && verb) {
      problem(response, 404, "not_found", "There is nothing at this address.");
    } else if (room === "videos" && id) {
      const video = db.videos.get(id);
      if (!video) problem(response, 404, "video_not_found", "There is no video with this id.");
      else if (method === "PATCH") {
        const { filename = "" } = (await body(request)) as { filename?: string };
        if (!filename.trim()) problem(response, 422, "bad_filename", "The file name is empty.");
        else {
          db.change(id, { filename: filename.trim() });
          json(response, db.videos.get(id));
        }
      } else if (method === "DELETE") {
        db.remove(id);
        response.writeHead(204).end();
      } else json(response, video);
    } else if (room === "jobs" && !id) {
      json(response, listJobs(db, url.searchParams));
    } else if (room === "jobs" && id && verb === "log") {
      const job = db.jobs.get(id);
      if (!job) problem(response, 404, "job_not_found", "There is no job with this id.");
      else json(response, logOf(job));
    } else if (room === "jobs" && id && verb === "priority") {
      const job = db.jobs.get(id);
      const { priority } = (await body(request)) as Pick<Job, "priority">;
      if (!job) problem(response, 404, "job_not_found", "There is no job with this id.");
      else {
        for (const sibling of db.jobs.values())
          if (sibling.video === job.video && ["waiting", "running"].includes(sibling.state))
            db.changeJob(sibling.id, { priority });
        json(response, db.jobs.get(id));
      }
    } else if (room === "jobs" && id && method === "POST") {
      const job = db.jobs.get(id);
      if (!job) problem(response, 404, "job_not_found", "There is no job with this id.");
      else {
        if (verb === "retry")
          db.changeJob(id, {
            state: "waiting",
            failure: null,
            attempts: 0,
            waiting_because: ["It was just asked for."],
          });
        else db.changeJob(id, { state: "cancelled" });
        json(response, db.jobs.get(id));
      }
    } else if (room === "nodes" && id) {
      const name = decodeURIComponent(id);
      const node = db.nodes.find((each) => each.name === name);
      if (!node) problem(response, 404, "node_not_found", `There is no node "${name}".`);
      else if (method === "POST" && verb === "drain") {
        const { draining } = (await body(request)) as { draining: boolean };
        db.changeNode(name, { draining });
        json(
          response,
          db.nodes.find((each) => each.name === name),
        );
      } else if (method === "DELETE") {
        db.removeNode(name);
        response.writeHead(204).end();
      } else json(response, { ...node, sole_originals: name === "studio-1" ? 3 : 0 });
    } else if (room === "tokens" && method === "POST") {
      const { role, valid_for_s } = (await body(request)) as { role: string; valid_for_s: number };
      const expires_at = new Date(Date.now() + valid_for_s * 1000).toISOString();
      json(response, { token: "rmj-mock0123456789abcdef", role, expires_at });
    } else if (room === "cluster" && id === "level") {
      if (method === "POST") db.level = db.clusterLevel().next ?? db.level;
      json(response, db.clusterLevel());
    } else if (room === "nodes") {
      json(response, { items: db.nodes, next_cursor: null, total: db.nodes.length });
    } else if (room === "uploads") {
      await tus(request, response, id);
    } else {
      problem(response, 404, "not_found", "There is nothing at this address.");
    }
    return true;
  };

  async function imports(
    request: IncomingMessage,
    response: ServerResponse,
    verb: string | undefined,
    query: URLSearchParams,
  ) {
    if (verb === "clips") return json(response, makeClips(db, (await body(request)) as ConfirmedCuts));
    if (verb === "list") {
      const name = `Conformed.${query.get("format")}`;
      response.writeHead(200, {
        "content-type": "application/octet-stream",
        "content-disposition": `attachment; filename*=UTF-8''${name}`,
        "reelmesh-remarks": encodeURIComponent("An EDL has no markers."),
      });
      return response.end(writeList(db, (await body(request)) as ConfirmedCuts, query));
    }
    const list = readList(db, await text(request), query.get("video"));
    if (list) return json(response, list);
    problem(response, 422, "bad_cut_list", "This cut list cannot be read: it is in no format that is known.");
  }

  async function createClip(request: IncomingMessage, response: ServerResponse, id: string) {
    const video = db.videos.get(id);
    if (!video) return problem(response, 404, "video_not_found", "There is no video with this id.");
    const wish = (await body(request)) as Partial<ClipWish>;
    const { name, in_frame, out_frame } = wish;
    if (!name?.trim()) return problem(response, 422, "bad_name", "A subclip needs a name.");
    if (
      !Number.isInteger(in_frame) ||
      !Number.isInteger(out_frame) ||
      Number(in_frame) < 0 ||
      Number(out_frame) <= Number(in_frame) ||
      Number(out_frame) > (video.duration_frames ?? 0)
    ) {
      return problem(
        response,
        422,
        "bad_range",
        `The range ${in_frame} to ${out_frame} does not lie inside the video, which has ${video.duration_frames} frames.`,
      );
    }
    json(response, db.addClip(video, wish as ClipWish), 201);
  }

  async function clip(
    request: IncomingMessage,
    response: ServerResponse,
    id: string,
    verb: string | undefined,
  ) {
    const found = db.clips.get(id);
    if (!found) return problem(response, 404, "clip_not_found", "There is no subclip with this id.");
    if (verb === "render" && request.method === "POST") {
      db.renderClip(id);
      return json(response, db.clips.get(id), 202);
    }
    if (verb === "download") {
      if (found.status !== "ready")
        return problem(response, 409, "clip_not_ready", "Render this subclip first.");
      response.writeHead(200, {
        "content-type": "video/mp4",
        "content-disposition": `attachment; filename="${found.name}.mp4"`,
      });
      return response.end("a subclip");
    }
    if (request.method === "DELETE") {
      db.removeClip(id);
      return response.writeHead(204).end();
    }
    if (request.method === "PATCH") {
      const {
        name,
        in_frame = found.in_frame,
        out_frame = found.out_frame,
      } = (await body(request)) as Partial<Clip>;
      if (name !== undefined && !name.trim())
        return problem(response, 422, "bad_name", "A subclip needs a name.");
      db.setClip({
        ...found,
        ...(name ? { name } : {}),
        ...db.points(db.videos.get(found.video_id), in_frame, out_frame),
      });
    }
    json(response, db.clips.get(id));
  }

  function exported(response: ServerResponse, ids: readonly string[], format: string) {
    const videos = ids.map((id) => db.videos.get(id)).filter((video) => video !== undefined);
    const [first] = videos;
    if (!first || videos.length < ids.length)
      return problem(response, 404, "video_not_found", "There is no video with this id.");
    if (!EXPORT_FORMATS.some((known) => known === format))
      return problem(response, 400, "bad_query", `There is no format ${format}.`);
    const stem = videos.length > 1 ? "Subclips" : first.filename.replace(/\.[^.]+$/, "");
    response.writeHead(200, {
      "content-type": "application/octet-stream",
      "content-disposition": `attachment; filename*=UTF-8''${encodeURIComponent(`${stem}.${format}`)}`,
    });
    const lines = videos.flatMap(({ clips }) =>
      clips.map((each) => [each.name, each.in, each.out, each.duration_frames].join(",")),
    );
    response.end(`${["name,in,out,frames", ...lines].join("\n")}\n`);
  }

  async function tus(request: IncomingMessage, response: ServerResponse, id: string | undefined) {
    const base = { "Tus-Resumable": "1.0.0", "Cache-Control": "no-store" };
    const finish = (upload: Upload) =>
      upload.offset === upload.length
        ? { "Reelmesh-Video-Id": db.uploaded(upload.filename, upload.length) }
        : {};
    if (request.method === "POST" && !id) {
      const metadata = Object.fromEntries(
        String(request.headers["upload-metadata"] ?? "")
          .split(",")
          .map((pair) => pair.trim().split(" "))
          .map(([key, value]) => [key, Buffer.from(value ?? "", "base64").toString("utf8")]),
      ) as Record<string, string>;
      const upload = {
        length: Number(request.headers["upload-length"]),
        offset: 0,
        filename: metadata["filename"] ?? "video",
      };
      const key = String(++uploadId) + Date.now().toString(36);
      uploads.set(key, upload);
      response.writeHead(201, { ...base, Location: `/api/v1/uploads/${key}`, ...finish(upload) }).end();
      return;
    }
    const upload = uploads.get(id ?? "");
    if (!upload)
      return problem(
        response,
        404,
        "upload_not_found",
        "There is no upload with this id; it may have lapsed.",
      );
    if (request.method === "HEAD") {
      response
        .writeHead(200, { ...base, "Upload-Offset": upload.offset, "Upload-Length": upload.length })
        .end();
    } else if (request.method === "DELETE") {
      uploads.delete(id ?? "");
      response.writeHead(204, base).end();
    } else if (request.method === "PATCH") {
      if (Number(request.headers["upload-offset"]) !== upload.offset) {
        return problem(response, 409, "wrong_offset", `The node has ${upload.offset} bytes of this upload.`);
      }
      for await (const chunk of request as AsyncIterable<Buffer>) {
        upload.offset += chunk.length;
        if (UPLOAD_RATE > 0)
          await new Promise((wake) => setTimeout(wake, (chunk.length * 1000) / UPLOAD_RATE));
      }
      response.writeHead(204, { ...base, "Upload-Offset": upload.offset, ...finish(upload) }).end();
    } else {
      problem(response, 405, "method_not_allowed", "Uploads know POST, HEAD, PATCH and DELETE.");
    }
  }
}

function listVideos(db: Db, query: URLSearchParams, bins: Parameters<typeof matches>[2]) {
  const blake3 = query.get("blake3");
  if (blake3 !== null) {
    const items = [...db.videos.values()].filter((video) => video.blake3 === blake3);
    return { items, next_cursor: null, total: items.length };
  }
  const day = (name: string) => Date.parse(query.get(name) ?? "");
  const filter: VideoFilter = {
    ...NO_FILTER,
    status: query.get("status") as VideoFilter["status"],
    q: query.get("q") ?? "",
    tags: (query.get("tags") ?? "").split(",").filter(Boolean),
    bin: query.get("bin"),
    rate: query.get("rate"),
    site: query.get("site"),
    camera: query.get("camera"),
    reel: query.get("reel"),
    shot: query.get("shot"),
    hdr: query.has("hdr") ? query.get("hdr") === "true" : null,
    bits: query.has("bits") ? Number(query.get("bits")) : null,
    review: query.get("review") as VideoFilter["review"],
    waits_for: query.get("waits_for"),
    versions: query.get("versions") === "newest" ? null : "all",
  };
  const sort = query.get("sort") ?? "-created_at";
  const items = db
    .videosBy(sort.replace("-", "") as "created_at" | "filename" | "duration")
    .filter((video: Video) => matches(video, filter, bins))
    .filter(
      ({ created_at }) => !(Date.parse(created_at) < day("from")) && !(Date.parse(created_at) >= day("to")),
    );
  return page(sort.startsWith("-") ? items.reverse() : items, query, 60);
}

function listJobs(db: Db, query: URLSearchParams) {
  const items = db
    .jobsByAge()
    .filter(({ video }) => !query.get("video") || video === query.get("video"))
    .filter(({ state }) => !query.get("state") || state === query.get("state"));
  return page(items, query, 100);
}

/** A ZIP archive with a word for each video. */
async function archive(db: Db, request: IncomingMessage, response: ServerResponse) {
  let form = "";
  for await (const chunk of request) form += String(chunk);
  const fields = new URLSearchParams(form);
  const videos = (fields.get("videos") ?? "").split(",").flatMap((id) => db.videos.get(id) ?? []);
  if (fields.has("summary")) {
    const size_bytes = videos.reduce((sum, video) => sum + video.size_bytes, 0);
    response.writeHead(200, { "content-type": "application/json" });
    response.end(JSON.stringify({ files: videos.length, size_bytes }));
    return;
  }
  const files = Object.fromEntries(videos.map(({ filename }) => [filename, Buffer.from("original")]));
  response.writeHead(200, {
    "content-type": "application/zip",
    "content-disposition": `attachment; filename="${fields.get("name")}.zip"`,
  });
  response.end(zipSync(files));
}

function logOf(job: Job): JobLog {
  if (job.node === null) return { node: null, lines: [], missing_because: "No node has begun it yet." };
  const begun = Date.parse(job.started_at ?? job.created_at);
  const line = (after: number, text: string) => ({ at: new Date(begun + after).toISOString(), text });
  const lines = [
    line(0, "Attempt 1 begins."),
    line(40, "The original is here."),
    line(90, "A worker begins."),
  ];
  for (let tenth = 1; tenth * 100 <= job.progress_permille; tenth += 1)
    lines.push(line(tenth * 900, `${tenth * 10} % done.`));
  if (job.state === "done") lines.push(line(9_900, "Done, and proven."));
  if (job.failure) lines.push(line(9_900, `Failed (${job.failure.code}): ${job.failure.message}`));
  return { node: job.node, lines, missing_because: null };
}

async function text(request: IncomingMessage): Promise<string> {
  let text = "";
  for await (const chunk of request) text += String(chunk);
  return text;
}

async function body(request: IncomingMessage): Promise<unknown> {
  return JSON.parse((await text(request)) || "{}");
}

function page<T>(items: T[], query: URLSearchParams, fallback: number) {
  const from = Number(query.get("cursor") ?? 0) + Number(query.get("offset") ?? 0);
  const limit = Number(query.get("limit") ?? fallback);
  const to = from + limit;
  return {
    items: items.slice(from, to),
    next_cursor: to < items.length ? String(to) : null,
    total: items.length,
  };
}

/** A multivariant playlist with an audio track for each microphone. */
function withMicrophones(playlist: string): string {
  return playlist.replace(/^#EXT-X-MEDIA:TYPE=AUDIO.*$/m, (track) =>
    MICROPHONES.map((name, index) => {
      const named = track.replace(/NAME="[^"]*"/, `NAME="${name}"`);
      return index === 0
        ? named
        : named.replace(/=YES/g, "=NO").replace('URI="audio/', `URI="audio${index + 1}/`);
    }).join("\n"),
  );
}

function media(path: string, query: URLSearchParams, request: IncomingMessage, response: ServerResponse) {
  const picture = drawn(path, query);
  if (picture) {
    const whole = Buffer.from(picture.body);
    const part = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? "");
    const bytes = part ? whole.subarray(Number(part[1]), Number(part[2]) + 1) : whole;
    response.writeHead(part ? 206 : 200, {
      "content-type": picture.type,
      "content-length": bytes.length,
      "cache-control": "public, max-age=31536000, immutable",
    });
    response.end(bytes);
    return;
  }
  const [, , name = "", ...rest] = path.split("/");
  const folder = MEDIA.get(name);
  // All microphones have the sound of the reel.
  const file = join(folder ?? "", normalize(rest.join("/").replace(/^audio\d\//, "audio/")));
  if (!folder || !file.startsWith(folder) || !existsSync(file) || !statSync(file).isFile()) {
    response.writeHead(404).end();
    return;
  }
  if (query.has("microphones")) {
    response.writeHead(200, { "content-type": "application/vnd.apple.mpegurl" });
    response.end(withMicrophones(readFileSync(file, "utf8")));
    return;
  }
  const size = statSync(file).size;
  const range = /^bytes=(\d+)-(\d*)$/.exec(request.headers.range ?? "");
  const start = range ? Number(range[1]) : 0;
  const end = range?.[2] ? Math.min(Number(range[2]), size - 1) : size - 1;
  response.writeHead(range ? 206 : 200, {
    "content-type": TYPES[extname(file)] ?? "application/octet-stream",
    "content-length": end - start + 1,
    "cache-control": "public, max-age=31536000, immutable",
    ...(range ? { "content-range": `bytes ${start}-${end}/${size}` } : {}),
  });
  createReadStream(file, { start, end }).pipe(response);
}
