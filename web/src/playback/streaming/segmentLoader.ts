// An hls.js loader for segments that the cluster renders when they are requested.
//
// hls.js would take the render time for a slow network, and a 503 for a broken node. It would then switch renditions or
// steering pathways, which only starts another render. This loader waits and retries by itself, so that hls.js sees one
// download that starts at the first byte.

import {
  XhrLoader,
  type FragmentLoaderConstructor,
  type FragmentLoaderContext,
  type LoaderCallbacks,
  type LoaderConfiguration,
  type LoaderContext,
} from "hls.js";

/** Asks a node for its longest hold. Unlike other headers, `Accept` needs no CORS preflight. */
const HEADERS = { Accept: "*/*;wait=25" };
const FIRST_BYTE_TIMEOUT_MS = 35_000;
/** The `Retry-After` of a node. It doubles after each failed render. */
const RETRY_MS = 2000;
const RETRY_MAX_MS = 30_000;

const ON_DEMAND_FILE = /\/(init\.mp4|part-\d+\.m4s)(\?|$)/;

/** A request that has not received its segment's first byte yet. */
export interface PendingSegment {
  fragment: FragmentLoaderContext["frag"];
  /** The node's reason if the segment can't be rendered. The request is still retried. */
  failure: string | null;
}

/** Creates the loader for one player. It keeps `pending` up to date, and calls `onChange` when its members change. */
export function createSegmentLoader(
  pending: Set<PendingSegment>,
  onChange: () => void,
): FragmentLoaderConstructor {
  /**
   * The init segment of each stream type, which is requested only once a media segment responds. A node takes it from any
   * rendered segment, and would render the start of the video for it if there is none.
   */
  const inits = new Map<string, SegmentLoader>();

  class SegmentLoader extends XhrLoader {
    private request: PendingSegment | null = null;
    private isDeferred = false;
    private failures = 0;

    override load(
      context: LoaderContext,
      config: LoaderConfiguration,
      callbacks: LoaderCallbacks<LoaderContext>,
    ) {
      const { frag: fragment } = context as FragmentLoaderContext;
      // hls.js doesn't abort the init segment of a rendition that it leaves. Its failure would interrupt the new one.
      const init = inits.get(fragment.type);
      if (init?.callbacks && init.request?.fragment !== fragment.initSegment) init.abort();
      if (!ON_DEMAND_FILE.test(context.url)) return super.load(context, config, callbacks);
      const request: PendingSegment = { fragment, failure: null };
      this.request = request;
      this.isDeferred = fragment.sn === "initSegment";
      if (this.isDeferred) inits.set(fragment.type, this);
      const onError: typeof callbacks.onError = (error, ...rest) => {
        const problem = error.code === 503 ? problemOf(this.getNetworkDetails()?.response) : null;
        if (problem) return this.retryLater(request, problem);
        this.stopWaiting();
        callbacks.onError(error, ...rest);
      };
      const loadPolicy = { ...config.loadPolicy, maxTimeToFirstByteMs: FIRST_BYTE_TIMEOUT_MS };
      context.headers = { ...context.headers, ...HEADERS };
      super.load(context, { ...config, loadPolicy }, { ...callbacks, onError });
      // The bandwidth estimate and the check for slow downloads both measure from `start`.
      const { loading } = this.stats;
      Object.defineProperty(loading, "start", {
        get: () => loading.first || performance.now(),
        set: () => undefined,
      });
    }

    override abort() {
      // The base class sets this only during a request, not between retries.
      if (this.request && this.callbacks) this.stats.aborted = true;
      // hls.js aborts a pending init segment each time it loads a media segment. If it is told about that, it aborts the
      // new media segment too, and then hangs or starts over without end.
      if ((this.context as FragmentLoaderContext | null)?.frag.sn === "initSegment") this.callbacks = null;
      super.abort();
    }

    protected override loadInternal() {
      const { request } = this;
      if (!request) return super.loadInternal();
      if (this.isDeferred) return;
      super.loadInternal();
      pending.add(request);
      onChange();
      const xhr = this.getNetworkDetails();
      xhr?.addEventListener("readystatechange", () => {
        if (xhr.status !== 200) return;
        this.stopWaiting();
        inits.get(request.fragment.type)?.resume();
      });
    }

    protected override abortInternal() {
      super.abortInternal();
      this.stopWaiting();
    }

    private resume() {
      if (!this.isDeferred || !this.callbacks) return;
      this.isDeferred = false;
      this.loadInternal();
    }

    private retryLater(request: PendingSegment, { code, detail }: Problem) {
      request.failure = code === "segment_not_ready" ? null : detail;
      const delayMs = request.failure === null ? RETRY_MS : RETRY_MS * 2 ** this.failures++;
      // The error response is not part of the download.
      this.stats.loading.first = this.stats.loaded = this.stats.total = 0;
      this.retryTimeout = self.setTimeout(() => this.loadInternal(), Math.min(delayMs, RETRY_MAX_MS));
    }

    private stopWaiting() {
      if (this.request && pending.delete(this.request)) onChange();
    }
  }
  // `XhrLoader` is not generic over its context.
  return SegmentLoader as unknown as FragmentLoaderConstructor;
}

interface Problem {
  code: string;
  detail: string;
}

/** Parses a node's error about a segment; `null` for any other body, such as a proxy's error page. */
function problemOf(body: ArrayBuffer | undefined): Problem | null {
  try {
    const problem = JSON.parse(new TextDecoder().decode(body)) as Problem;
    return problem.code.startsWith("segment_") ? problem : null;
  } catch {
    return null;
  }
}
