import { expect, test } from "vitest";
import { parseResponse, routePath, withBase } from "./basePath";

test("only absolute paths get the base path", () => {
  expect(withBase("/videos/7?t=3", "/reels")).toBe("/reels/videos/7?t=3");
  for (const url of ["?q=a", "#main", "//cdn.example/a", "https://cdn.example/a"])
    expect(withBase(url, "/reels")).toBe(url);
});

test("a route is the same with and without the base path", () => {
  expect(routePath("/reels/", "/reels")).toBe("/");
  expect(routePath("/reels/jobs", "/reels")).toBe("/jobs");
  expect(routePath("/jobs", "/reels")).toBe("/jobs");
  expect(routePath("/jobs", "/job")).toBe("/jobs");
  expect(routePath("/jobs", "")).toBe("/jobs");
});

test("the URLs in a response get the base path, and other text does not", () => {
  const video = (base: string) => ({
    hls_url: `${base}/hls/a/b/master.m3u8`,
    peaks_url: "https://cdn.example/hls/a/b/peaks.json",
    thumbnails: [{ url: `${base}/api/v1/videos/a/thumbnail`, webp_url: `${base}/r/x/videos/a/thumbnail` }],
    text: "/hls/ is slow",
  });
  expect(parseResponse(JSON.stringify(video("")), "/reels")).toEqual(video("/reels"));
});
