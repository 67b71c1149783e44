import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { GrantRenewal, RENEW_MS, withGrant } from "./grant";

const NEW = "/hls/s/2.1800000000.sig/";

it("moves plain URLs, URLs of an older grant and URLs of a CDN to the new grant", () => {
  expect(withGrant("/hls/v/g/master.m3u8", NEW)).toBe(`${NEW}v/g/master.m3u8`);
  expect(withGrant("/hls/s/1.5.old/v/g/720p/a-1.m4s", NEW)).toBe(`${NEW}v/g/720p/a-1.m4s`);
  expect(withGrant("http://h:1/hls/s/1.5.old/v/g/clips/1-2/master.m3u8", NEW)).toBe(
    `${NEW}v/g/clips/1-2/master.m3u8`,
  );
  expect(withGrant("https://cdn.example.com/reel/hls/v/g/a.m4s", `https://cdn.example.com/reel${NEW}`)).toBe(
    `https://cdn.example.com/reel${NEW}v/g/a.m4s`,
  );
  expect(withGrant("/hls/steering.json?x=1", NEW)).toBe("/hls/steering.json?x=1");
  expect(withGrant("blob:nothing", NEW)).toBe("blob:nothing");
});

beforeEach(() => vi.useFakeTimers({ now: 0 }));
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it("renews the grant until it is stopped, also after a failure", async () => {
  const grant = (name: string) => ({
    hls_url: null,
    prefix: `/hls/s/${name}/`,
    expires_at: "",
    renew_at: "",
  });
  const answers = [
    () => Promise.reject(new TypeError("no network")),
    ...["b", "b", "c"].map((name) => () => Promise.resolve(Response.json(grant(name)))),
  ];
  const fetched = vi.fn(() => answers[fetched.mock.calls.length - 1]?.());
  vi.stubGlobal("fetch", fetched);
  const renewal = new GrantRenewal("v", grant("a"));
  renewal.onRenew = vi.fn();
  expect(renewal.url("/hls/v/x")).toBe("/hls/s/a/v/x");
  await vi.advanceTimersByTimeAsync(RENEW_MS);
  expect(renewal.url("/hls/v/x")).toBe("/hls/s/a/v/x");
  await vi.advanceTimersByTimeAsync(RENEW_MS);
  expect(renewal.url("/hls/s/a/v/x")).toBe("/hls/s/b/v/x");
  await vi.advanceTimersByTimeAsync(2 * RENEW_MS);
  expect(renewal.url("/hls/s/a/v/x")).toBe("/hls/s/c/v/x");
  renewal.stop();
  await vi.advanceTimersByTimeAsync(1_000_000);
  expect(fetched).toHaveBeenCalledTimes(4);
  expect(renewal.onRenew).toHaveBeenCalledTimes(2);
});
