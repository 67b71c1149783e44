// Pure: the state machine of one upload. The caller passes the time and sends the data.

export type Phase =
  /** Waiting until another upload finishes. */
  | "queued"
  /** Sending data. */
  | "sending"
  /** Paused by the user. */
  | "paused"
  /** Interrupted; retried at `retryAtMs`. */
  | "waiting"
  /** Complete and checked by the node. */
  | "done"
  /** Failed without automatic retry. */
  | "failed"
  /** The sequence has other frames with the same numbers. They are replaced only if the user confirms it. */
  | "known";

export interface Session {
  key: string;
  filename: string;
  sizeBytes: number;
  sentBytes: number;
  phase: Phase;
  /** Consecutive failures; reset by progress. */
  failures: number;
  /** Consecutive failures without a response. */
  unanswered: number;
  /** The node to which the upload moved; `null` for the node of this page. */
  node: string | null;
  /** Whether `node` has not accepted any data yet, and may be unreachable from this browser. */
  isNodeUntested: boolean;
  retryAtMs: number | null;
  /** Message of the last failure. */
  problem: string | null;
  /** Recent progress for the rate, oldest first. */
  samples: readonly Sample[];
  videoId: string | null;
  /** Id of the upload, once it is created. */
  uploadId: string | null;
  /** The sequence whose frames would be replaced. */
  duplicate: Duplicate | null;
  /** Whether the user wants to replace them. */
  isForced: boolean;
  /** Whether `videoId` was already in the project. */
  isDuplicate: boolean;
}

export interface Duplicate {
  id: string;
  filename: string;
}

export interface Sample {
  atMs: number;
  sentBytes: number;
}

export type Event =
  | { kind: "start"; atMs: number }
  | { kind: "progress"; atMs: number; sentBytes: number }
  | { kind: "broke"; atMs: number; problem: string; retryable: boolean; answered: boolean }
  /** Continues at another node, or with `null` at the node of this page. */
  | { kind: "move"; node: string | null }
  | { kind: "pause" }
  | { kind: "resume" }
  /** The upload was created. */
  | { kind: "created"; uploadId: string }
  /** The upload would replace frames. */
  | { kind: "known"; duplicate: Duplicate }
  | { kind: "finish"; videoId: string | null; isDuplicate?: boolean };

/** An upload without progress for this long is restarted. */
export const STALL_MS = 20_000;
/** The same after the last byte: the node hashes and stores the file before it responds. */
export const CHECK_MS = 15 * 60_000;
const RATE_WINDOW_MS = 8000;
/** Shortest interval between samples. */
const SAMPLE_INTERVAL_MS = 250;
/** After this many attempts without a response, and seven seconds of delays, another node is tried. */
const UNANSWERED_MAX = 3;
const RETRY_DELAYS_MS = [1000, 2000, 4000, 8000, 15_000, 30_000] as const;

export function openSession(key: string, filename: string, sizeBytes: number, sentBytes = 0): Session {
  return {
    key,
    filename,
    sizeBytes,
    sentBytes,
    phase: "queued",
    failures: 0,
    unanswered: 0,
    node: null,
    isNodeUntested: false,
    retryAtMs: null,
    problem: null,
    samples: [],
    videoId: null,
    uploadId: null,
    duplicate: null,
    isForced: false,
    isDuplicate: false,
  };
}

/** The delay after a number of consecutive failures. */
export function retryDelayMs(failures: number): number {
  return RETRY_DELAYS_MS[Math.min(failures, RETRY_DELAYS_MS.length) - 1] ?? RETRY_DELAYS_MS[0];
}

/** Whether a retry may succeed after this HTTP status; `null` means no response. */
export function isRetryable(status: number | null): boolean {
  return status === null || status === 0 || status >= 500 || [408, 409, 423, 429].includes(status);
}

/** The next state. Events that do not fit the phase came late and are ignored. */
export function step(session: Session, event: Event): Session {
  const { phase } = session;
  switch (event.kind) {
    case "start":
      if (phase !== "queued" && phase !== "waiting") return session;
      return {
        ...session,
        phase: "sending",
        retryAtMs: null,
        samples: [{ atMs: event.atMs, sentBytes: session.sentBytes }],
      };
    case "progress": {
      if (phase !== "sending") return session;
      const sentBytes = Math.min(event.sentBytes, session.sizeBytes);
      const hasProgress = sentBytes > session.sentBytes;
      return {
        ...session,
        sentBytes,
        failures: hasProgress ? 0 : session.failures,
        unanswered: hasProgress ? 0 : session.unanswered,
        isNodeUntested: session.isNodeUntested && !hasProgress,
        problem: hasProgress ? null : session.problem,
        samples: withSample(session.samples, { atMs: event.atMs, sentBytes }),
      };
    }
    case "broke": {
      if (phase !== "sending") return session;
      // Another node may reject the upload, for example without a sign-in, although the node of this page accepts it.
      const rejectedByOtherNode = !event.retryable && session.node !== null;
      if (!event.retryable && !rejectedByOtherNode) {
        return { ...session, phase: "failed", problem: event.problem, retryAtMs: null, samples: [] };
      }
      const failures = session.failures + 1;
      const triesNextNode = session.isNodeUntested || rejectedByOtherNode;
      return {
        ...session,
        phase: "waiting",
        failures,
        unanswered: triesNextNode ? UNANSWERED_MAX : event.answered ? 0 : session.unanswered + 1,
        problem: event.problem,
        // The next node is tried at once.
        retryAtMs: event.atMs + (triesNextNode ? 0 : retryDelayMs(failures)),
        samples: [],
      };
    }
    case "move":
      return { ...session, node: event.node, isNodeUntested: event.node !== null, unanswered: 0 };
    case "pause":
      if (phase !== "queued" && phase !== "sending" && phase !== "waiting") return session;
      return { ...session, phase: "paused", retryAtMs: null, samples: [] };
    case "resume":
      if (phase === "known") return { ...session, phase: "queued", sentBytes: 0, isForced: true };
      if (phase !== "paused" && phase !== "failed" && phase !== "waiting") return session;
      return { ...session, phase: "queued", failures: 0, unanswered: 0, retryAtMs: null, problem: null };
    case "created":
      return { ...session, uploadId: event.uploadId };
    case "known":
      if (session.isForced || phase === "done" || phase === "failed" || isSent(session)) return session;
      return {
        ...session,
        phase: "known",
        duplicate: event.duplicate,
        retryAtMs: null,
        problem: null,
        samples: [],
      };
    case "finish":
      return {
        ...session,
        phase: "done",
        sentBytes: session.sizeBytes,
        retryAtMs: null,
        problem: null,
        samples: [],
        videoId: event.videoId,
        isDuplicate: event.isDuplicate ?? false,
      };
  }
}

/** Adds a sample and drops old ones. */
function withSample(samples: readonly Sample[], sample: Sample): readonly Sample[] {
  const last = samples.at(-1);
  // After an interruption, the offset of the node can be lower than the sent bytes: restart the measurement.
  if (last && sample.sentBytes < last.sentBytes) return [sample];
  const recent = samples.filter((old) => sample.atMs - old.atMs <= RATE_WINDOW_MS);
  const before = recent.at(-2);
  if (before && sample.atMs - before.atMs < SAMPLE_INTERVAL_MS) return [...recent.slice(0, -1), sample];
  return [...recent, sample];
}

/** Current rate in bytes per second; `null` until it can be measured. */
export function rate(session: Session): number | null {
  const first = session.samples[0];
  const last = session.samples.at(-1);
  if (session.phase !== "sending" || !first || !last || last.atMs - first.atMs < 500) return null;
  return Math.round(((last.sentBytes - first.sentBytes) * 1000) / (last.atMs - first.atMs));
}

/** Estimated seconds until everything is sent. */
export function secondsLeft(session: Session): number | null {
  const perSecond = rate(session);
  return perSecond ? Math.ceil((session.sizeBytes - session.sentBytes) / perSecond) : null;
}

export function permille(session: Session): number {
  if (session.phase === "done") return 1000;
  return session.sizeBytes === 0 ? 0 : Math.floor((session.sentBytes * 1000) / session.sizeBytes);
}

/** Whether all data is sent, though the node may still be checking it. */
export function isSent(session: Session): boolean {
  return session.sentBytes === session.sizeBytes;
}

/** Whether there was no progress for so long that the connection is probably dead. */
export function isStalled(session: Session, nowMs: number): boolean {
  const last = session.samples.at(-1);
  const limitMs = isSent(session) ? CHECK_MS : STALL_MS;
  return session.phase === "sending" && last !== undefined && nowMs - last.atMs >= limitMs;
}

/** Whether closing the page would interrupt the upload. */
export function isActive(session: Session): boolean {
  return session.phase === "queued" || session.phase === "sending" || session.phase === "waiting";
}

/** Whether to try another node. A restart of the node takes less time than this. */
export function isNodeGone(session: Session): boolean {
  return session.unanswered >= UNANSWERED_MAX;
}

/** The uploads to start now, so that at most `parallel` are sending. */
export function startable(sessions: readonly Session[], nowMs: number, parallel: number): Session[] {
  const free = parallel - sessions.filter(({ phase }) => phase === "sending").length;
  return sessions
    .filter(
      ({ phase, retryAtMs }) =>
        phase === "queued" || (phase === "waiting" && retryAtMs !== null && retryAtMs <= nowMs),
    )
    .slice(0, Math.max(0, free));
}
