// Kills nodes while they render: other nodes must take over, and every frame must exist in the end.

import { measuresTimes } from "../node.mjs";
import { eventually, pause } from "../wait.mjs";

/** Number of samples in the fragments of a segment (`trun` of ISO/IEC 14496-12). */
const samplesOf = (bytes, from = 0, to = bytes.length) => {
  let samples = 0;
  for (let at = from; at + 8 <= to; ) {
    const size = bytes.readUInt32BE(at) || to - at;
    const name = bytes.toString("latin1", at + 4, at + 8);
    if (name === "moof" || name === "traf") samples += samplesOf(bytes, at + 8, at + size);
    if (name === "trun") samples += bytes.readUInt32BE(at + 12);
    at += size;
  }
  return samples;
};

export const killRendering = async ({ cluster, rounds, random, complain, quantiles, figures, clip }) => {
  if (!clip) return console.log("SKIPPED: killRendering needs --clip");
  const [first] = cluster.nodes;
  const upload = await cluster.run("upload", "--json", "--server", first.url, clip);
  const id = upload.match(/"video":"([0-9a-f-]{36})"/)[1];
  const running = async () => {
    for (const node of cluster.nodes) {
      const jobs = await cluster.json(node, "/api/v1/jobs?limit=100", 2000);
      const job = jobs?.items.find((job) => job.state === "running" && job.video === id && job.kind.startsWith("piece"));
      if (job?.node) return cluster.node(job.node);
    }
    return undefined;
  };
  const took = [];
  for (let kills = 0; kills < 3 && took.length < rounds / 2; kills += 1) {
    const victim = await eventually(running, 60, 200);
    if (!victim) break;
    // A run with few rounds has a short clip, whose pieces finish sooner.
    await pause(Math.min(rounds, 20) * (50 + random() * 100));
    const since = performance.now();
    await victim.kill();
    // Other nodes must take over its jobs within 20 s, without any user action.
    const other = cluster.nodes.find((node) => node !== victim);
    const lost = await cluster.json(other, "/api/v1/jobs?limit=100");
    const orphans = lost.items.filter((job) => job.state === "running" && job.node === victim.name).map((job) => job.id);
    const areTaken = async () => {
      const jobs = await cluster.json(other, "/api/v1/jobs?limit=200");
      return !jobs?.items.some((job) => orphans.includes(job.id) && job.state === "running" && job.node === victim.name);
    };
    if (orphans.length > 0) await eventually(areTaken, 60, 200);
    if (orphans.length > 0) took.push(performance.now() - since);
    await victim.start();
  }
  if (took.length === 0) complain("no node was killed while it rendered");
  else quantiles("work of a killed node is taken from it", took, " (wanted: 20000)");
  if (measuresTimes && took.some((ms) => ms > 20_000))
    complain(`reassigning the jobs of a killed node took more than 20 s: ${took.map(Math.round).join(", ")} ms`);
  let video;
  const hasEnded = async () => {
    video = await cluster.json(first, `/api/v1/videos/${id}`);
    return video?.status === "ready" || video?.status === "failed";
  };
  await eventually(hasEnded, 300, 500);
  if (video?.status !== "ready") return complain(`the video is ${video?.status}: ${JSON.stringify(video?.error)}`);
  for (const rendition of video.renditions) {
    const base = new URL(`${rendition.name}/media.m3u8`, new URL(video.hls_url, first.url));
    const playlist = await (await fetch(base)).text();
    if (!playlist.includes("#EXT-X-ENDLIST")) complain(`${rendition.name}: the playlist does not end`);
    let frames = 0;
    for (const name of playlist.split("\n").filter((line) => line && !line.startsWith("#"))) {
      const answer = await fetch(new URL(name, base));
      if (!answer.ok) complain(`${rendition.name}/${name}: ${answer.status}`);
      else frames += samplesOf(Buffer.from(await answer.arrayBuffer()));
    }
    if (frames !== video.duration_frames)
      complain(`${rendition.name} has ${frames} pictures, the source ${video.duration_frames}`);
  }
  figures.push(`a video whose node was killed ${took.length} times while it rendered: ready, ${video.renditions.length} renditions of ${video.duration_frames} pictures each`);
};
