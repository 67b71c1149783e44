// A small client for the HTTP API of a test node.

import { readFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { uploadRequest } from "../../../tests/support/api.mjs";
import { until } from "../../../tests/support/wait.mjs";

/** The binary under test. */
export const BINARY = resolve(
  process.env.REELMESH ?? resolve(import.meta.dirname, "../../../target/debug/reelmesh"),
);

const LIBRARY = "00000000-0000-0000-0000-000000000000";

/** A user of several projects has to name one. */
function libraryUpload(name, length, body) {
  const request = uploadRequest(name, length, body);
  request.headers["upload-metadata"] += `,project ${btoa(LIBRARY)}`;
  return request;
}

/** Paths are relative to `/api/v1`. A request that fails throws an error. */
export class Client {
  /** `session` is the session cookie of a user, if the node has users. */
  constructor(url, session) {
    this.url = url;
    this.headers = session ? { cookie: `reelmesh_token=${session}` } : {};
  }

  async request(path, { method = "GET", headers, body } = {}) {
    const options = { method, headers: { ...this.headers, ...headers }, body };
    const response = await fetch(`${this.url}/api/v1${path}`, options);
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response;
  }

  async #json(method, path, body) {
    const headers = { "content-type": "application/json" };
    const text = await (await this.request(path, { method, headers, body: JSON.stringify(body) })).text();
    return text ? JSON.parse(text) : null;
  }

  get = (path) => this.#json("GET", path);
  post = (path, body) => this.#json("POST", path, body);
  put = (path, body) => this.#json("PUT", path, body);
  patch = (path, body) => this.#json("PATCH", path, body);
  delete = (path) => this.#json("DELETE", path);
  list = async (path) => (await this.get(path)).items;

  /** Counts the videos that match a query such as `status=ready`. */
  countVideos = async (query = "") => (await this.get(`/videos?limit=1&${query}`)).total;

  /** Uploads a file and returns the id of the video. */
  async upload(file, name = basename(file)) {
    const body = readFileSync(file);
    const response = await this.request("/uploads", libraryUpload(name, body.length, body));
    return response.headers.get("reelmesh-video-id");
  }

  /** Starts an upload without sending data. The library lists it as a video that is uploading. */
  async startUpload(name) {
    await this.request("/uploads", libraryUpload(name, 1000));
  }

  /** Waits until a video has a status, and returns the video. */
  waitForVideo(id, status = "ready") {
    const check = async () => {
      const video = await this.get(`/videos/${id}`);
      if (video.status === "failed" && status !== "failed")
        throw new Error(`${video.filename} failed: ${video.error.message}`);
      return video.status === status && video;
    };
    return until(`video ${id} is ${status}`, check, 300, 100);
  }
}
