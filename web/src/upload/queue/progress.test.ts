import { expect, it } from "vitest";
import { grouped, totalOf } from "./progress";
import { openSession, type Session } from "../session";

const session = (key: string, part: Partial<Session>): Session => ({
  ...openSession(key, `${key}.mov`, 1000),
  ...part,
});
const sessions = [
  session("done", { phase: "done", sentBytes: 1000 }),
  session("later", {}),
  session("now", {
    phase: "sending",
    sentBytes: 500,
    samples: [
      { atMs: 0, sentBytes: 300 },
      { atMs: 2000, sentBytes: 500 },
    ],
  }),
  session("broken", { phase: "failed", sentBytes: 10 }),
  session("last", { phase: "done", sentBytes: 1000 }),
];

it("puts first what needs somebody", () => {
  const { problems, running, queued, done } = grouped(sessions);
  expect([problems, running, queued, done].map((group) => group.map(({ key }) => key))).toEqual([
    ["broken"],
    ["now"],
    ["later"],
    ["last", "done"],
  ]);
});

it("sums up what is left, without failed uploads", () => {
  expect(totalOf(sessions)).toEqual({ open: 2, all: 4, permille: 625, secondsLeft: 15 });
  expect(totalOf([])).toEqual({ open: 0, all: 0, permille: 0, secondsLeft: null });
});

it("counts an uploaded file whose video failed as a problem", () => {
  const uploaded = ["good", "bad"].map((key) => session(key, { phase: "done", videoId: key }));
  const { problems, done } = grouped(uploaded, new Set(["bad"]));
  expect([problems, done].map((group) => group.map(({ key }) => key))).toEqual([["bad"], ["good"]]);
});
