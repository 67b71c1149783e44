import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Mixer } from "./mixer";

const PLAYLIST = '#EXT-X-MAP:URI="init.mp4"\n#EXTINF:6.0,\npart-000000.m4s';

class FakeAudioContext {
  state = "running";
  currentTime = 0;
  baseLatency = 0;
  getOutputTimestamp = () => ({});
  createGain = () => ({
    connect: vi.fn(),
    disconnect: vi.fn(),
    gain: { setValueAtTime: vi.fn(), linearRampToValueAtTime: vi.fn() },
  });
  close = vi.fn();
}

const video = Object.assign(new EventTarget(), { readyState: 4, currentTime: 0, playbackRate: 1 });

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal("AudioContext", FakeAudioContext);
  vi.stubGlobal("HTMLMediaElement", { HAVE_FUTURE_DATA: 3 });
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test("a segment and its header are requested again two seconds after a failure", async () => {
  const requested: string[] = [];
  const mixer = new Mixer(video as HTMLVideoElement, async (url) => {
    if (url.endsWith(".m3u8")) return { text: async () => PLAYLIST } as Response;
    requested.push(url.split("/").at(-1) ?? "");
    throw new Error("503");
  });
  mixer.setTracks(["http://node.test/hls/v/g/audio/full.m3u8"]);
  await vi.advanceTimersByTimeAsync(2000);
  expect(requested).toEqual(["init.mp4", "part-000000.m4s"]);
  await vi.advanceTimersByTimeAsync(200);
  expect(requested.slice(2)).toEqual(["init.mp4", "part-000000.m4s"]);
  mixer.close();
});

test("a closed mixer loads no new tracks", () => {
  const load = vi.fn(() => new Promise<Response>(() => undefined));
  const mixer = new Mixer(video as HTMLVideoElement, load);
  mixer.close();
  mixer.setTracks(["http://node.test/hls/v/g/audio/full.m3u8"]);
  expect(load).not.toHaveBeenCalled();
});
