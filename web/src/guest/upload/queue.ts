// The files that a guest sends through an upload link. Only this browser has the list.

import { Cell } from "../cell";
import { Refusal } from "../session";
import { load, store } from "../storage";
import { hashOf, request, sendFile, type Transfer } from "./tus";

const CONCURRENT_FILES = 2;

export interface Entry extends Transfer {
  /** The file's size, time and name. Further files that share them get a slash and a number. */
  key: string;
  /** The hash that the node has verified, once the upload is done. */
  blake3?: string | null;
  name: string;
  sizeBytes: number;
  state: "queued" | "uploading" | "done" | "interrupted" | "failed";
  /** The error code of a failed upload. */
  code?: string;
}

export const isActive = ({ state }: Entry) => state === "queued" || state === "uploading";

/** Whether two keys can belong to the same file. */
const areAlike = (one: string, other: string) => one.split("/")[0] === other.split("/")[0];

export class Queue extends Cell<readonly Entry[]> {
  private readonly files = new Map<string, File>();
  private readonly running = new Map<string, AbortController>();

  constructor(private readonly link: string) {
    const stored = load<Entry[]>(link, "uploads") ?? [];
    super(stored.map((entry) => (entry.state === "done" ? entry : { ...entry, state: "interrupted" })));
  }

  /** Resumes the files that were interrupted, and skips those whose hash shows that they were already sent. */
  add(files: readonly File[]) {
    const entries = new Map(this.get().map((entry) => [entry.key, entry]));
    for (const file of files) {
      const first = `${file.size} ${file.lastModified} ${file.name}`;
      let key = first;
      let old = entries.get(key);
      for (let number = 2; old && (old.state === "done" || isActive(old)); number += 1) {
        key = `${first}/${number}`;
        old = entries.get(key);
      }
      this.files.set(key, file);
      const transfer = { url: old?.url ?? null, sentBytes: 0, isReconnecting: false };
      entries.set(key, { key, name: file.name, sizeBytes: file.size, state: "queued", ...transfer });
    }
    this.set([...entries.values()]);
    this.advance();
  }

  retry({ key }: Entry) {
    this.change(key, { state: "queued" });
    this.advance();
  }

  /** Removes a file from the list, and cancels its upload unless that is complete. */
  remove({ key, url }: Entry) {
    this.running.get(key)?.abort();
    if (url) cancel(url);
    this.set(this.get().filter((entry) => entry.key !== key));
    this.advance();
  }

  private advance() {
    for (const { key, url, state } of this.get()) {
      const file = this.files.get(key);
      // A possible duplicate waits for the hash of the other file.
      const hasSlot =
        this.running.size < CONCURRENT_FILES &&
        ![...this.running.keys()].some((other) => areAlike(key, other));
      if (file && state === "queued" && hasSlot) void this.send(key, file, url);
    }
    store(this.link, "uploads", this.get());
  }

  private async send(key: string, file: File, url: string | null) {
    const controller = new AbortController();
    const report = (change: Partial<Entry>) => {
      if (!controller.signal.aborted) this.change(key, change);
      else if (change.url) cancel(change.url);
    };
    this.running.set(key, controller);
    report({ state: "uploading" });
    try {
      const hashing = hashOf(file, controller.signal).catch(() => null);
      if (!url && (await this.isSent(key, hashing))) {
        this.set(this.get().filter((entry) => entry.key !== key));
      } else {
        await sendFile(this.link, file, hashing, url, controller.signal, report);
        report({ state: "done", sentBytes: file.size, url: null, blake3: await hashing });
      }
    } catch (error) {
      report({ state: "failed", code: error instanceof Refusal ? error.code : "unreadable" });
    }
    // Stops hashing after a failure.
    controller.abort();
    this.running.delete(key);
    this.advance();
  }

  private async isSent(key: string, hashing: Promise<string | null>): Promise<boolean> {
    const hashes = this.get().flatMap((entry) =>
      entry.blake3 && areAlike(key, entry.key) ? [entry.blake3] : [],
    );
    return hashes.length > 0 && hashes.includes((await hashing) ?? "");
  }

  private change(key: string, change: Partial<Entry>) {
    this.set(this.get().map((entry) => (entry.key === key ? { ...entry, ...change } : entry)));
    if (change.url) store(this.link, "uploads", this.get());
  }
}

/** If the request fails, the upload expires by itself. */
function cancel(url: string) {
  request("DELETE", url).catch(() => undefined);
}
