import { expect, test } from "vitest";
import type { ClusterConnection } from "../../api/types";
import { outageOf, reachability } from "./outage";

const local = (day: number, hour: number, minute = 0) => new Date(2030, 2, day, hour, minute).toISOString();
const NOW = Date.parse(local(4, 16));
const NORMAL: ClusterConnection = {
  node: "lyon-1",
  site: "lyon",
  connected: true,
  since: null,
  unreachable_sites: [],
  accepts_uploads: true,
  access_until: null,
  waiting_to_sync: 0,
};
const CUT = {
  connected: false,
  since: local(4, 14, 2),
  unreachable_sites: [{ name: "berlin", since: null }],
};
const outage = (part: Partial<ClusterConnection>) => outageOf({ ...NORMAL, ...part }, NOW);

test("a connected cluster has no banner", () => {
  expect(outage({})).toBeNull();
});

test("a disconnected node names the site, the local time and what works", () => {
  expect(outage(CUT)).toEqual({
    tone: "disconnected",
    text: "No connection to berlin since 14:02. You can upload and watch.",
  });
  expect(
    outage({ ...CUT, since: local(3, 23, 59), unreachable_sites: [], accepts_uploads: false })?.text,
  ).toBe("No connection to the rest of the cluster since 2030-03-03 23:59. You can watch, but not upload.");
});

test("it counts the waiting uploads and says when access ends", () => {
  expect(outage({ ...CUT, waiting_to_sync: 3, access_until: local(11, 14, 2) })?.text).toContain(
    "3 uploads are waiting to sync. Access ends at 2030-03-11 14:02 unless the connection returns.",
  );
});

test("after the access period, it says why and promises nothing", () => {
  const locked = outage({ ...CUT, access_until: local(4, 15, 2) });
  expect(locked).toMatchObject({ tone: "locked", text: expect.stringContaining("Access ended at 15:02") });
  expect(locked?.text).not.toContain("You can");
});

test("the majority site gets a quiet notice with a time that is true of all sites", () => {
  const sites = [
    { name: "lyon", since: local(4, 9) },
    { name: "oslo", since: local(4, 15, 30) },
  ];
  expect(outage({ unreachable_sites: sites })).toEqual({
    tone: "quiet",
    text: "No connection to lyon or oslo since 15:30. You can keep working.",
  });
  expect(outage({ unreachable_sites: [...sites, { name: "rome", since: null }] })?.text).toMatch(
    /^No connection to lyon, oslo or rome\. /,
  );
  expect(outage({ waiting_to_sync: 1 })).toEqual({ tone: "quiet", text: "1 upload is waiting to sync." });
});

test("another waiting upload doesn't change the reachability", () => {
  expect(reachability({ ...NORMAL, waiting_to_sync: 2 })).toBe(reachability(NORMAL));
  expect(reachability({ ...NORMAL, ...CUT })).not.toBe(reachability(NORMAL));
});
