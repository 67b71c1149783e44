// Gives everything that users can name a long name, once with spaces and once without.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../../tests/support/wait.mjs";
import { Client } from "./client.mjs";
import { makeImage, makeRecording, makeSpeech } from "./media.mjs";

export const SPACED = "Harbour festival opening night with the brass band, 2nd unit";
export const UNBROKEN = "harbour_festival_opening_night_with_the_brass_band_2nd_unit";
/** Matches all texts that contain one of the names. */
export const USER_TEXT = /harbour|brass.band/i;

/** Extends the seed `team`. Returns the objects with unbroken names. */
export async function addLongNames(node) {
  const { videos, sessions } = node.seed;
  const [api, ben] = [new Client(node.url, sessions.ana), new Client(node.url, sessions.ben)];
  const { main, second, silent, sameCamera } = videos;
  const path = (extension) => join(node.folder, `${UNBROKEN}.${extension}`);
  writeFileSync(path("pdf"), "%PDF-1.4\n%%EOF\n");
  const still = await api.upload(await makeImage(path("png"), "320x180"));
  const audio = await api.upload(await makeRecording(path("wav"), makeSpeech(path("raw"), 4, 1), 9));
  const pdf = await api.upload(path("pdf"));
  await api.post(`/videos/${main.id}/proxies`, { preset: "h264-intra" });
  await api.patch(`/projects/${main.project}`, { name: SPACED.slice(0, 50) });
  await api.patch("/me", { full_name: SPACED });
  await ben.patch("/me", { full_name: UNBROKEN });
  await api.post(`/videos/${silent.id}/versions`, { video: sameCamera.id });
  const subtitles = `1\n00:00:00,000 --> 00:00:02,000\n${SPACED} ${UNBROKEN}\n`;
  await api.request(`/videos/${main.id}/transcripts/import?filename=${UNBROKEN}.srt`, {
    method: "POST",
    body: subtitles,
  });
  node.command(["tokens", "create", "--pool", "harbour-festival-opening-night"]);
  for (const id of [still, audio]) await api.waitForVideo(id);
  await until(
    "the proxy is ready",
    async () => (await api.list(`/videos/${main.id}/proxies`))[0].status === "ready",
    120,
  );

  let named;
  for (const [name, { id }, trashed, version, start] of [
    [SPACED, second, videos.truncated, silent, 10],
    [UNBROKEN, main, videos.log, sameCamera, 100],
  ]) {
    await api.patch(`/videos/${id}`, { filename: `${name}_final_grade_v12.mov`, description: name });
    for (const other of [trashed, version])
      await api.patch(`/videos/${other.id}`, { filename: `${name}.mov` });
    await api.delete(`/videos/${trashed.id}`);
    await api.patch(`/videos/${id}/fields`, { [UNBROKEN.slice(0, 32)]: name });
    const { id: card } = await api.post("/cards", {
      key: name,
      name,
      path: `${name}/${name}/A.mov`,
      video: id,
    });
    const tag = name.slice(0, 40);
    const bin = await api.post("/bins", { name });
    await api.post("/labels", { videos: [main.id, second.id], add_bins: [bin.id], add_tags: [tag] });
    await api.post("/searches", { name, query: "kind=video" });
    await api.post("/groups", { name });
    await api.post("/rules", { name, preset: "dnxhr-lb", filter: { tags: name.slice(0, 39) } });
    const project = await api.post("/projects", { name });
    const clip = await api.post(`/videos/${main.id}/clips`, { name, in_frame: start, out_frame: start + 50 });
    await ben.post(`/videos/${main.id}/markers`, { text: `@${SPACED} ${name}`, in_frame: 30, shared: true });
    const items = [{ clip: clip.id }, { video: still }, { video: audio }, { video: id }];
    const stringout = await api.post("/stringouts", { name, items });
    const shared = { title: name, welcome: name, items: [{ video: id }] };
    const links = {
      single: await api.post("/shares", shared),
      several: await api.post("/shares", { ...shared, items: [{ bin: bin.id }], stringouts: [stringout.id] }),
      locked: await api.post("/shares", { ...shared, passphrase: "correct horse battery" }),
      watermarked: await api.post("/shares", { ...shared, watermark: true }),
      ended: await api.post("/shares", shared),
      upload: await api.post("/upload-links", {
        project: main.project,
        title: name,
        message: name,
        expires_at: new Date(Date.now() + 9e8),
        limit_bytes: 1e9,
      }),
    };
    await api.patch(`/shares/${links.ended.id}`, { ended: true });
    await api.put(`/videos/${id}/reviewers`, { person: (await ben.get("/me")).person.id, asked: true });
    await ben.put(`/videos/${id}/verdicts`, { decision: "needs_changes" });
    named = { card, bin: bin.id, project: project.id, stringout: stringout.id, links };
  }
  return { named: { ...named, still, audio, pdf } };
}
