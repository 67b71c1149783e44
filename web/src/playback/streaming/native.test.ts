import { expect, it } from "vitest";
import { followUrl } from "./native";

/** Like a browser, it pauses and starts over when its source is set. */
class Element extends EventTarget {
  currentTime = 42;
  paused = false;
  loaded: string[] = [];
  set src(url: string) {
    this.loaded.push(url);
    this.currentTime = 0;
    this.paused = true;
  }
  async play() {
    this.paused = false;
  }
}

function follow(paused: boolean) {
  const element = Object.assign(new Element(), { paused });
  const stopped = new AbortController();
  const renew = followUrl(element as unknown as HTMLVideoElement, () => "new", stopped.signal);
  return { element, renew, stopped };
}

it("loads a renewed grant at once while paused", () => {
  const { element, renew } = follow(true);
  renew();
  expect(element).toMatchObject({ loaded: ["new"], currentTime: 42, paused: true });
});

it.each(["waiting", "error"])("loads a renewed grant once on %s, and keeps playing", (name) => {
  const { element, renew } = follow(false);
  element.dispatchEvent(new Event(name));
  renew();
  expect(element.loaded).toEqual([]);
  element.dispatchEvent(new Event(name));
  element.dispatchEvent(new Event(name));
  expect(element).toMatchObject({ loaded: ["new"], currentTime: 42, paused: false });
});

it("leaves the element alone after its stream was replaced", () => {
  const { element, renew, stopped } = follow(false);
  renew();
  stopped.abort();
  element.dispatchEvent(new Event("pause"));
  expect(element.loaded).toEqual([]);
});

it("loads a renewed grant at once if playback has already stalled", () => {
  const { element, renew } = follow(false);
  Object.assign(element, { readyState: 2, HAVE_FUTURE_DATA: 3 });
  renew();
  expect(element).toMatchObject({ loaded: ["new"], currentTime: 42, paused: false });
});
