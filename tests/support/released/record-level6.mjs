// Requests for record-log-users.mjs that exercise the rules of format level 6. Some are refused on purpose.

import { until } from "../wait.mjs";

/** Finishes the renders in pieces, and requests pulls, masters and subclips at original quality. */
export async function requestLevel6({ node, notes, list, ana, eve, video }) {
  const { pulls, subclips, unfinished } = notes.level6;
  const [harbour, master] = [video("harbour.mov"), video("master.mov")];
  node.command(["nodes", "drain", node.name, "--undo"]);

  for (const { request } of Object.values(pulls)) await ana("POST", "pulls", { ...request, handles: 2 });
  await ana("POST", "pulls", { subclips: [subclips.smart], preset: "h264-intra" });
  for (const user of [eve, ana]) {
    await user("POST", `videos/${master}/proxies`, { preset: "prores-4444" });
    await user("POST", `videos/${harbour}/clips`, { in_frame: 3, out_frame: 9, original_quality: true, render: true });
    await user("POST", `videos/${harbour}/clips`, { in_frame: 4, out_frame: 9, preset: "online", render: true });
  }
  const isIdle = async () =>
    (await list("jobs?state=waiting")).length + (await list("jobs?state=running")).length === 0;
  await until("the renders have finished", isIdle, 300, 500);

  await ana("DELETE", `proxies/${unfinished.proxy}`);
  await ana("DELETE", `clips/${subclips["custom preset"]}`);
  await ana("DELETE", "presets/grade");
  await ana("DELETE", `videos/${master}`);
  await ana("POST", `videos/${master}/restore`);
}
