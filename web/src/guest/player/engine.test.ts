import { afterEach, expect, it, vi } from "vitest";
import { feed, type Listener } from "./engine";

afterEach(() => vi.unstubAllGlobals());

const url = (grant: string): string => `http://localhost/hls/s/1.5.${grant}/v/g/master.m3u8`;

/** Plays natively, since Node.js has no Media Source Extensions, and then renews the grant. */
function renewed(readyState: number): HTMLVideoElement {
  vi.stubGlobal("location", { href: "http://localhost/" });
  vi.stubGlobal("HTMLMediaElement", { HAVE_NOTHING: 0 });
  const state = { currentTime: 42, paused: false, readyState, HAVE_FUTURE_DATA: 3, play: async () => {} };
  const element = Object.assign(new EventTarget(), state) as unknown as HTMLVideoElement;
  feed(element, url("old"), null, {} as Listener).renew(url("new"), null);
  return element;
}

it.each(["pause", "waiting", "error"])("native playback loads a renewed grant on %s", (name) => {
  const element = renewed(4);
  expect(element.src).toBe(url("old"));
  element.dispatchEvent(new Event(name));
  expect(element.src).toBe(url("new"));
});

it("native playback that has already stalled loads a renewed grant at once", () => {
  expect(renewed(2).src).toBe(url("new"));
});
