import { expect, test } from "vitest";
import { Addresses } from "./addresses";

test("what a player asks for by an old address has the newest permission", () => {
  const addresses = new Addresses("https://a.test/hls/s/old/film/1/master.m3u8");
  expect(addresses.renew("https://a.test/hls/s/new/film/1/master.m3u8")).toBe(true);
  expect(addresses.valid("https://a.test/hls/s/old/film/1/720p/3.m4s")).toBe(
    "https://a.test/hls/s/new/film/1/720p/3.m4s",
  );
  expect(addresses.valid("https://a.test/other")).toBe("https://a.test/other");
});

test("a film that was rendered again is another one", () => {
  const addresses = new Addresses("https://a.test/hls/s/old/film/1/master.m3u8");
  expect(addresses.renew("https://a.test/hls/s/old/film/2/master.m3u8")).toBe(false);
});

test("films without a permission keep their address", () => {
  const addresses = new Addresses("https://a.test/hls/film/1/master.m3u8");
  expect(addresses.renew("https://a.test/hls/film/1/master.m3u8")).toBe(true);
  expect(addresses.valid("https://a.test/hls/film/1/720p/3.m4s")).toBe(
    "https://a.test/hls/film/1/720p/3.m4s",
  );
});

test("on-demand segments stay on the node when a finished video moves to the CDN", () => {
  const addresses = new Addresses("https://a.test/hls/video/1/master.m3u8");
  expect(addresses.renew("https://cdn.test/hls/video/1/master.m3u8")).toBe(true);
  const segment = "https://a.test/hls/video/1/720p/part-000003.m4s";
  expect(addresses.valid(segment)).toBe(segment);
});
