import { expect, it, vi } from "vitest";
import { fetchAnywhere } from "../../api/endpoint";
import { excerptOf, fetchLevel } from "./waveformApi";

vi.mock("../../api/endpoint", () => ({ fetchAnywhere: vi.fn() }));

const LEVEL = { samples_per_bucket: 256, buckets: 10_000, offset: 100 };

it("rounds an excerpt outwards, and keeps it inside the audio", () => {
  const excerpt = (first: number, last: number) => excerptOf(LEVEL, first * 256, last * 256);
  expect(excerpt(5000, 5100)).toEqual({ from: 4096, to: 8192 });
  expect(excerpt(-50, 50)).toEqual({ from: 0, to: 4096 });
  expect(excerpt(9990, 20_000)).toEqual({ from: 8192, to: 10_000 });
  expect(excerpt(20_000, 20_100)).toEqual({ from: 10_000, to: 10_000 });
});

it("requests only an excerpt's bytes, and cuts them out of a whole file", async () => {
  const file = Uint8Array.from({ length: 200 }, (_, index) => index - 124);
  vi.mocked(fetchAnywhere).mockResolvedValue(new Response(file));
  const track = { track: "audio", url: "peaks.dat", sample_rate: 48_000, channels: 2, levels: [LEVEL] };
  const data = await fetchLevel(track, LEVEL, { from: 2, to: 3 }, new AbortController().signal);
  expect([...data]).toEqual([8, 9, 10, 11]);
  expect(vi.mocked(fetchAnywhere).mock.lastCall?.[1]?.headers).toEqual({ range: "bytes=132-135" });
});
