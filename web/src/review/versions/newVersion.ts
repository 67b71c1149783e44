// Adds an upload to a video's versions when it has finished, also if the user has left the video's page by then.

import type { QueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { routePath } from "../../lib/basePath";
import { readDraft } from "../../lib/drafts";
import { notify } from "../../ui/notify";
import { listFiles } from "../../upload/ingest/listing";
import { startIngest } from "../../upload/ingest/run";
import { uploadOptions } from "../../upload/project";
import { sessions } from "../../upload/queue/queue";
import type { Session } from "../../upload/session";
import { stackOnLatest } from "./stack";
import { VERSIONS as V } from "./strings";

const POLL_MS = 500;

export function sessionOf(all: readonly Session[], { name, size }: File): Session | undefined {
  return all.findLast(({ filename, sizeBytes }) => filename === name && sizeBytes === size);
}

export function uploadVersion(client: QueryClient, video: Video, file: File) {
  // All versions of a video must be in the same project.
  const options = {
    ...uploadOptions(),
    project: video.project,
    into: video.folder_id,
    findsSequences: false,
  };
  const onQueued = () => {
    const session = sessionOf(sessions(), file);
    if (session) stackWhenUploaded(client, video, session.key);
  };
  for (const listing of listFiles([file])) void startIngest({ listing, options, onQueued });
}

/** Stops if the upload is removed from the queue. */
export function stackWhenUploaded(client: QueryClient, video: Video, key: string) {
  const timer = setInterval(() => {
    const session = sessions().find((each) => each.key === key);
    if (session && session.phase !== "done") return;
    clearInterval(timer);
    if (!session?.videoId) return;
    if (session.isDuplicate) return void notify(V.duplicate(session.filename), { tone: "bad" });
    const uploaded = { id: session.videoId, filename: session.filename };
    void stackOnLatest(client, video.id, uploaded, () => isIdleOn(video));
  }, POLL_MS);
}

/** Whether the video's page is open, and the user isn't writing a comment, typing, drawing or in a dialog. */
function isIdleOn({ id }: Video): boolean {
  const isBusy = document.querySelector(":read-write:focus, dialog[open], .stage-tools") !== null;
  return routePath() === `/videos/${id}` && !isBusy && !readDraft(id).texts["comment"];
}
