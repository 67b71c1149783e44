// What is behind a link, kept up to date, and what the guest changes: shown at once, sent in order, and kept on the device
// until the node has it.

import { requestOf, withAnswer, withIds, withPending, type Change, type Pending } from "./changes";
import { load, store } from "./storage";
import { clockOffset } from "./live-review/sync";
import type { Leading, Review } from "./types";
import { readResponse } from "../lib/basePath";

/** The data that the node writes into the page. */
export interface First {
  review: Review | null;
  /** Whether a passphrase is needed. */
  passphrase: boolean;
  ended?: boolean;
}

export interface State {
  gate: "open" | "passphrase" | "ended" | "loading";
  /** With everything that this guest has changed. */
  review: Review | null;
  pending: readonly Pending[];
  isOffline: boolean;
  /** Whether the last attempt reached a server that can't save changes now. */
  isDisconnected: boolean;
}

/** A refused request. `status` is 0 if there was no answer. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    detail: string,
  ) {
    super(detail);
  }
}

const RETRY_MS = 2000;
const RETRY_MAX_MS = 30_000;
/** New addresses of the films are asked for this long before the old ones end. */
const RENEW_EARLY_MS = 15_000;
/** Shortest time between two questions, in case the clock of this device is fast. */
const RENEW_MIN_MS = 10_000;
/** How long a refresh waits for the response to a change. */
const SENDING_WAIT_MS = 5000;
/** Larger requests do not outlive the page. */
const KEEPALIVE_MAX = 30_000;

export class Session {
  state: State;
  /** Called when the node refuses a change for good. */
  onRefused: (change: Change, reason: string, code: string) => void = () => undefined;
  onLeading: (leading: Leading | null) => void = () => undefined;
  /** Time of the node minus that of this device, in milliseconds. */
  private offset: number | null = null;
  private confirmed: Review | null;
  /** Keys of the changes that this page knows. Another tab may keep further ones. */
  private readonly known: Set<string>;
  private readonly listeners = new Set<() => void>();
  private events: EventSource | null = null;
  /** Resolves when the change that is being sent has its response. */
  private sending: Promise<void> | null = null;
  private failures = 0;
  /** Counts what the node confirmed: an answer from before is out of date. */
  private confirmations = 0;
  private sendTimer: ReturnType<typeof setTimeout> | undefined;
  private renewTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    /** The path of the link. */
    readonly link: string,
    { review, passphrase, ended }: First,
  ) {
    this.confirmed = review;
    const pending = load<Pending[]>(link, "unsent") ?? [];
    this.known = new Set(pending.map(({ key }) => key));
    const gate = review ? "open" : passphrase ? "passphrase" : ended ? "ended" : "loading";
    this.state = {
      gate,
      review: review && withPending(review, pending),
      pending,
      isOffline: false,
      isDisconnected: false,
    };
  }

  get = () => this.state;

  subscribe = (listener: () => void) => {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  };

  /** Listens for changes and sends what was left. Called once the first picture is there. */
  start() {
    addEventListener("online", this.send);
    document.addEventListener("visibilitychange", this.renewIfVisible);
    if (this.state.gate === "loading") void this.refresh();
    if (this.state.gate === "open") this.follow();
  }

  nodeTime(): number {
    return Date.now() + (this.offset ?? 0);
  }

  /** Asks the node for everything behind the link. */
  async refresh(): Promise<void> {
    let before: number;
    let review: Review;
    try {
      do {
        before = this.confirmations;
        review = await this.request<Review>("GET", "review");
        // The review may already have the comment that is being sent, which would then appear twice.
        if (this.sending)
          await Promise.race([this.sending, new Promise((done) => setTimeout(done, SENDING_WAIT_MS))]);
      } while (before !== this.confirmations);
    } catch (error) {
      if (!this.close(error)) this.renewAfter(RENEW_MIN_MS);
      return;
    }
    this.confirmed = review;
    const wasOpen = this.state.gate === "open";
    this.set({ gate: "open", isOffline: false });
    if (!wasOpen || !this.events) this.follow();
    this.scheduleRenewal();
  }

  async unlock(passphrase: string): Promise<void> {
    await this.request("POST", "passphrase", { passphrase });
    await this.refresh();
  }

  /** Makes a change. It is sent after `delayMs`, so that `cancel` can take it back. Returns its key. */
  change(change: Change, delayMs = 0): string {
    const atMs = Date.now();
    const pending: Pending = {
      key: crypto.randomUUID?.() ?? randomKey(),
      change,
      atMs,
      notBeforeMs: atMs + delayMs,
    };
    this.setPending([...this.state.pending, pending]);
    this.send();
    return pending.key;
  }

  cancel(key: string) {
    this.setPending(this.state.pending.filter((each) => each.key !== key));
  }

  async request<T>(method: string, path: string, body?: object, key?: string): Promise<T> {
    const text = body ? JSON.stringify(body) : null;
    let response: Response;
    try {
      response = await fetch(`${this.link}/${path}`, {
        method,
        body: text,
        headers: {
          ...(text ? { "content-type": "application/json" } : {}),
          ...(key ? { "idempotency-key": key } : {}),
        },
        keepalive: method !== "GET" && (text?.length ?? 0) < KEEPALIVE_MAX,
      });
    } catch {
      throw new Refusal(0, "unreachable", "");
    }
    const isJson = response.headers.get("content-type")?.includes("json");
    const answer = isJson ? await readResponse(response).catch(() => null) : null;
    if (response.ok) return answer as T;
    const { code = "", detail = "" } = (answer ?? {}) as { code?: string; detail?: string };
    throw new Refusal(response.status, code, detail);
  }

  private follow() {
    this.events?.close();
    this.events = new EventSource(`${this.link}/events`);
    this.events.onopen = () => {
      // The stream reports only later changes, and the review may have changed since the page was served.
      void this.refresh();
      this.send();
    };
    this.events.onerror = () => {
      // The browser gives up if the answer was a refusal.
      if (this.events?.readyState === EventSource.CLOSED) this.renewAfter(RENEW_MIN_MS);
      if (this.events?.readyState === EventSource.CLOSED) this.events = null;
    };
    this.events.addEventListener("changed", () => void this.refresh());
    this.events.addEventListener("ended", () => void this.refresh());
    this.events.addEventListener("leading", ({ data }) =>
      this.lead(JSON.parse(data as string) as Leading | null),
    );
    if (this.confirmed?.leading) this.lead(this.confirmed.leading);
    this.scheduleRenewal();
    this.send();
  }

  private lead(leading: Leading | null) {
    if (leading) this.offset = clockOffset(this.offset, leading, Date.now());
    if (this.confirmed) this.confirmed = { ...this.confirmed, leading };
    this.set({});
    this.onLeading(leading);
  }

  /** Sends what waits, one after the other. */
  private send = () => {
    clearTimeout(this.sendTimer);
    if (this.sending || this.state.gate !== "open") return;
    const now = Date.now();
    const due = this.state.pending.find(({ notBeforeMs }) => notBeforeMs <= now);
    if (!due) {
      const next = Math.min(...this.state.pending.map(({ notBeforeMs }) => notBeforeMs));
      if (Number.isFinite(next)) this.sendTimer = setTimeout(this.send, next - now);
      return;
    }
    this.sending = this.sendOne(due).then((waitMs) => {
      this.sending = null;
      if (waitMs > 0) this.sendTimer = setTimeout(this.send, waitMs);
      else this.send();
    });
  };

  /** Returns the time to wait before the next one. */
  private async sendOne(due: Pending): Promise<number> {
    const { method, path, body } = requestOf(due.change);
    try {
      const answer = await this.request(method, path, body, due.key);
      this.failures = 0;
      this.confirmations += 1;
      if (this.confirmed) this.confirmed = withAnswer(this.confirmed, due, answer);
      const others = this.state.pending.filter(({ key }) => key !== due.key);
      this.setPending(withIds(others, due, answer), false);
      this.set({ isDisconnected: false });
      // The node keeps a comment that has replies from others, and this page may not know them yet.
      if (due.change.kind === "delete" && due.change.of === "notes") void this.refresh();
      return 0;
    } catch (error) {
      if (this.close(error)) return 0;
      const { status, code, message } = error as Refusal;
      const isLasting = status >= 400 && status < 500 && status !== 429 && status !== 408;
      if (!isLasting) {
        this.set({ isOffline: status === 0, isDisconnected: status >= 502 });
        return Math.min(RETRY_MAX_MS, RETRY_MS * 2 ** this.failures++);
      }
      this.cancel(due.key);
      // An earlier attempt succeeded, and its idempotency key has expired since.
      if (code === "exists") void this.refresh();
      // What was deleted by somebody else is gone, as was wanted.
      else if (status !== 404 || due.change.kind !== "delete") this.onRefused(due.change, message, code);
      return 0;
    }
  }

  /** Closes the review if the error says so. */
  private close(error: unknown): boolean {
    const { status, code } = error as Refusal;
    const gate = status === 401 ? "passphrase" : code === "link_not_found" ? "ended" : null;
    if (!gate) {
      if (status === 0) this.set({ isOffline: true });
      return false;
    }
    this.events?.close();
    this.events = null;
    clearTimeout(this.renewTimer);
    this.confirmed = null;
    this.set({ gate });
    return true;
  }

  private scheduleRenewal() {
    const ends =
      this.confirmed?.videos.flatMap(({ renew_at }) => (renew_at ? [Date.parse(renew_at)] : [])) ?? [];
    if (ends.length > 0) this.renewAfter(Math.min(...ends) - this.nodeTime() - RENEW_EARLY_MS);
  }

  private renewAfter(ms: number) {
    clearTimeout(this.renewTimer);
    this.renewTimer = setTimeout(() => void this.refresh(), Math.max(RENEW_MIN_MS, ms));
  }

  /** Timers of a phone that was locked have not run. */
  private renewIfVisible = () => {
    if (document.visibilityState === "visible" && this.state.gate === "open") void this.refresh();
  };

  private setPending(pending: readonly Pending[], isOffline = this.state.isOffline) {
    for (const { key } of pending) this.known.add(key);
    const others = (load<Pending[]>(this.link, "unsent") ?? []).filter(({ key }) => !this.known.has(key));
    const all = [...others, ...pending];
    store(this.link, "unsent", all.length > 0 ? all : null);
    this.set({ pending, isOffline });
  }

  private set(part: Partial<State>) {
    const next = { ...this.state, ...part };
    this.state = { ...next, review: this.confirmed && withPending(this.confirmed, next.pending) };
    for (const listener of this.listeners) listener();
  }
}

/** `randomUUID` is missing in pages without TLS. */
function randomKey(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join("-");
}
