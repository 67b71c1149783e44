// The files that a guest sends through an upload link. Only this browser has the list.

import { Cell } from "../cell";
import { Refusal } from "../session";
import { load, store } from "../storage";
import { request, sendFile, type Transfer } from "./tus";

const CONCURRENT_FILES = 2;

export interface Entry extends Transfer {
  /** Recognises the file when it is chosen again. */
  key: string;
  name: string;
  sizeBytes: number;
  state: "queued" | "uploading" | "done" | "interrupted" | "failed";
  /** The error code of a failed upload. */
  code?: string;
}

export const isActive = ({ state }: Entry) => state === "queued" || state === "uploading";

export class Queue extends Cell<readonly Entry[]> {
  private readonly files = new Map<string, File>();
  private readonly running = new Map<string, AbortController>();

  constructor(private readonly link: string) {
    const stored = load<Entry[]>(link, "uploads") ?? [];
    super(stored.map((entry) => (entry.state === "done" ? entry : { ...entry, state: "interrupted" })));
  }

  /** Resumes the files that were interrupted, and skips those that were already sent. */
  add(files: readonly File[]) {
    const entries = new Map(this.get().map((entry) => [entry.key, entry]));
    for (const file of files) {
      const key = `${file.size} ${file.lastModified} ${file.name}`;
      const old = entries.get(key);
      if (old && (old.state === "done" || isActive(old))) continue;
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
      const hasSlot = this.running.size < CONCURRENT_FILES && !this.running.has(key);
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
      await sendFile(this.link, file, url, controller.signal, report);
      report({ state: "done", sentBytes: file.size, url: null });
    } catch (error) {
      report({ state: "failed", code: error instanceof Refusal ? error.code : "unreadable" });
    }
    this.running.delete(key);
    this.advance();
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
