// Runs hls.js's own fragment loader against a fake XMLHttpRequest, in virtual time.

import Hls, { Events, type FragmentLoaderContext, type HlsConfig, type LoaderConfiguration } from "hls.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { OnDemand } from "./onDemand";

let requests: FakeRequest[] = [];

class FakeRequest extends EventTarget {
  url = "";
  headers = new Map<string, string>();
  readyState = 0;
  status = 0;
  response: ArrayBuffer | null = null;
  onreadystatechange: (() => void) | null = null;

  open(_method: string, url: string) {
    this.url = url;
    this.readyState = 1;
  }
  setRequestHeader(name: string, value: string) {
    this.headers.set(name, value);
  }
  send() {
    requests.push(this);
  }
  abort() {
    this.readyState = 0;
  }
  async respond(status: number, body = "", downloadMs = 0) {
    this.status = status;
    this.advance(2);
    await wait(downloadMs);
    this.response = new TextEncoder().encode(body).buffer;
    this.advance(4);
  }
  private advance(readyState: number) {
    this.readyState = readyState;
    this.dispatchEvent(new Event("readystatechange"));
    this.onreadystatechange?.();
  }
}

const wait = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const last = () => requests.at(-1) as FakeRequest;
const refuse = (code: string) => last().respond(503, JSON.stringify({ code, detail: `Reason for ${code}.` }));

function createPlayer(playlist = "full.m3u8") {
  const handlers = new Map<string, (event: string, data: object) => void>();
  const hls = {
    config: { ...Hls.DefaultConfig } as HlsConfig,
    levels: [{ videoCodec: "av01.0.01M.08" }, { videoCodec: "avc1.64001e" }, { videoCodec: "avc1.640028" }],
    manualLevel: -1,
    currentLevel: 2,
    loadLevel: 2,
    on: handlers.set.bind(handlers),
  };
  const states = { HAVE_NOTHING: 0, HAVE_CURRENT_DATA: 2, HAVE_FUTURE_DATA: 3 };
  const element = Object.assign(new EventTarget(), states, {
    paused: true,
    seeking: true,
    readyState: 1,
    currentTime: 0,
  });
  const shown = { isRendering: false, failure: null as string | null };
  new OnDemand(hls as unknown as Hls, element as unknown as HTMLVideoElement, {
    onRendering: (isRendering) => Object.assign(shown, { isRendering }),
    onFailure: (failure) => Object.assign(shown, { failure }),
  });
  handlers.get(Events.LEVEL_LOADED)?.("", { details: { url: `/hls/v/g/720p/${playlist}` } });
  const initSegment = { type: "main", level: 2, sn: "initSegment" };
  const load = (name: string, fragment: object = {}) => {
    const loader = new (hls.config.fLoader as NonNullable<HlsConfig["fLoader"]>)(hls.config);
    const callbacks = { onSuccess: vi.fn(), onError: vi.fn(), onTimeout: vi.fn(), onAbort: vi.fn() };
    const frag = name === "init.mp4" ? initSegment : { ...initSegment, sn: 7, initSegment, ...fragment };
    const context = { url: `/hls/v/g/720p/${name}`, responseType: "arraybuffer", frag };
    const loadPolicy = { ...hls.config.fragLoadPolicy.default, errorRetry: null, timeoutRetry: null };
    loader.load(context as FragmentLoaderContext, { loadPolicy } as LoaderConfiguration, callbacks);
    return { loader, ...callbacks };
  };
  return { hls, element, shown, load, destroy: () => handlers.get(Events.DESTROYING)?.("", {}) };
}

beforeEach(async () => {
  requests = [];
  vi.useFakeTimers();
  vi.stubGlobal("self", globalThis);
  vi.stubGlobal("XMLHttpRequest", FakeRequest);
  // hls.js takes time 0 for "not yet".
  await wait(1000);
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test("render time and retries are hidden from hls.js and its bandwidth estimate", async () => {
  const { loader, onSuccess, onError, onTimeout } = createPlayer().load("part-000007.m4s");
  await wait(25_000);
  expect(performance.now() - loader.stats.loading.start).toBe(0);
  await refuse("segment_not_ready");
  await wait(2000);
  expect(requests.map(({ headers }) => headers.get("Accept"))).toEqual(["*/*;wait=25", "*/*;wait=25"]);
  await wait(20_000);
  await last().respond(200, "segment", 80);
  expect([onSuccess, onError, onTimeout].map(({ mock }) => mock.calls.length)).toEqual([1, 0, 0]);
  expect(loader.stats.loading.end - loader.stats.loading.start).toBe(80);
});

test("an unresponsive node still times out, and sooner for a stored segment", async () => {
  const { load } = createPlayer();
  const [onDemand, stored] = [load("part-000007.m4s"), load("000001-355c74f3a08e04d0.m4s")];
  await wait(10_000);
  expect(stored.onTimeout).toHaveBeenCalledOnce();
  expect(onDemand.onTimeout).not.toHaveBeenCalled();
  await wait(25_000);
  expect(onDemand.onTimeout).toHaveBeenCalledOnce();
});

test("other errors are left to hls.js, which can fail over", async () => {
  const { load, shown } = createPlayer();
  for (const [status, body] of [
    [503, "<html>Bad gateway</html>"],
    [503, '{"code":"unavailable"}'],
    [404, ""],
  ] as const) {
    const { onError } = load("part-000007.m4s");
    await last().respond(status, body);
    expect(onError).toHaveBeenCalledOnce();
  }
  await wait(5000);
  expect([requests.length, shown.isRendering]).toEqual([3, false]);
});

test("the init segment waits for a media segment, and is replaced silently after a seek", async () => {
  const { load } = createPlayer();
  const [oldInit, oldSegment] = [load("init.mp4"), load("part-000007.m4s")];
  oldSegment.loader.abort();
  oldInit.loader.abort();
  expect(oldSegment.onAbort).toHaveBeenCalledOnce();
  expect(oldInit.onAbort).not.toHaveBeenCalled();
  const init = load("init.mp4");
  load("part-000900.m4s");
  await last().respond(200);
  const names = requests.map(({ url }) => url.split("/").at(-1));
  expect(names).toEqual(["part-000007.m4s", "part-000900.m4s", "init.mp4"]);
  await last().respond(200);
  expect(init.onSuccess).toHaveBeenCalledOnce();
});

test("a switch to another rendition drops the deferred init segment", async () => {
  const { load } = createPlayer();
  load("init.mp4");
  load("part-000007.m4s").loader.abort();
  load("part-000007.m4s", { level: 1, initSegment: {} });
  await last().respond(200);
  expect(requests.filter(({ url }) => url.endsWith("init.mp4"))).toEqual([]);
});

test.each(["part-000007.m4s", "000001-355c74f3a08e04d0.m4s"])(
  "a failed init segment doesn't disturb another rendition: %s",
  async (name) => {
    const { load, hls, shown } = createPlayer();
    const { onAbort } = load("init.mp4");
    load("part-000007.m4s");
    await last().respond(200);
    await refuse("segment_unavailable");
    hls.currentLevel = 0;
    load(name, { level: 0, initSegment: {} });
    await wait(5000);
    expect([hls.currentLevel, shown.failure, requests.length]).toEqual([0, null, 3]);
    expect(onAbort).not.toHaveBeenCalled();
  },
);

test("a wait is shown after half a second, but not for buffering ahead", async () => {
  const { load, element, shown } = createPlayer();
  load("part-000007.m4s");
  await wait(400);
  expect(shown.isRendering).toBe(false);
  await wait(100);
  expect(shown.isRendering).toBe(true);
  await last().respond(200);
  expect(shown.isRendering).toBe(false);

  Object.assign(element, { seeking: false, readyState: 4 });
  load("part-000008.m4s");
  await wait(5000);
  await refuse("segment_failed");
  await wait(1000);
  expect(shown).toEqual({ isRendering: false, failure: null });
});

test("a failed rendition gives way to the smallest H.264 one for a minute", async () => {
  const { load, hls, shown } = createPlayer();
  const { loader } = load("part-000007.m4s");
  await refuse("segment_failed");
  await wait(100);
  expect([hls.currentLevel, shown.failure]).toEqual([1, null]);
  // hls.js does this when the level changes.
  loader.abort();
  await wait(60_000);
  expect([hls.loadLevel, requests.length]).toEqual([-1, 1]);
});

test.each([{ level: 1 }, { type: "audio" }])(
  "without a fallback, the reason is shown: %o",
  async (fragment) => {
    const { load, hls, shown } = createPlayer();
    const { onSuccess } = load("part-000007.m4s", fragment);
    for (const delayMs of [2000, 4000, 8000, 16_000, 30_000, 30_000]) {
      const count = requests.length;
      await refuse("segment_unavailable");
      await wait(delayMs - 1);
      expect(shown).toEqual({ isRendering: false, failure: "Reason for segment_unavailable." });
      expect(requests).toHaveLength(count);
      await wait(1);
      expect(requests).toHaveLength(count + 1);
    }
    await last().respond(200);
    expect([onSuccess.mock.calls.length, shown.failure, hls.currentLevel]).toEqual([1, null, 2]);
  },
);

test("a paused player buffers little, but only if segments are rendered on demand", () => {
  const { hls, element } = createPlayer();
  expect(hls.config.maxMaxBufferLength).toBe(2);
  element.paused = false;
  element.dispatchEvent(new Event("play"));
  expect(hls.config.maxMaxBufferLength).toBe(20);
  expect(createPlayer("media.m3u8").hls.config.maxMaxBufferLength).toBe(Hls.DefaultConfig.maxMaxBufferLength);
});

test("a seek before the first segment becomes the start position", () => {
  const { hls, element } = createPlayer();
  Object.assign(element, { readyState: 0, currentTime: 3000 }).dispatchEvent(new Event("seeking"));
  expect(hls.config.startPosition).toBe(3000);
});

test("the segment at the playhead isn't skipped after a video underrun", () => {
  const { hls, element } = createPlayer();
  const toleranceAt = (currentTime: number, seeking = false) => {
    Object.assign(element, { currentTime, seeking, buffered: { length: 1, start: () => 0, end: () => 8 } });
    return hls.config.maxFragLookUpTolerance;
  };
  expect([toleranceAt(11.89), toleranceAt(7), toleranceAt(11.89, true)]).toEqual([0, 0.25, 0.25]);
});

test("destroying the player clears its message", async () => {
  const { load, shown, destroy } = createPlayer();
  load("part-000007.m4s");
  await wait(500);
  destroy();
  expect(shown.isRendering).toBe(false);
});
