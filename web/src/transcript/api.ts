// Requests and queries for transcripts, subtitles and speech recognition.

import { keepPreviousData, useQuery, type QueryClient } from "@tanstack/react-query";
import { encode, request, send } from "../api/client";
import { usePolling } from "../api/queries";
import type { Body, CueChange, Job, Page, PlayerSubtitles, Transcript, TranscriptText } from "../api/types";
import { attached } from "../editing/timeline-export/api";
import { download } from "../lib/download";
import { cancelJob, listJobs } from "../render/api";

export const TRANSCRIPT_FORMATS = ["srt", "vtt", "txt"] as const;
export type TranscriptFormat = (typeof TRANSCRIPT_FORMATS)[number];

/** Progress and waiting reasons can change without an event. */
const PROGRESS_POLL_MS = 2000;
const JOBS_PER_PAGE = 200;

export const videoPath = (video: string) => `/videos/${encode(video)}`;
const listPath = (video: string) => `${videoPath(video)}/transcripts`;
const textKey = (video: string, { id, revision }: Transcript) => ["transcript", video, id, revision];

export function useTranscripts(video: string) {
  const polling = usePolling();
  return useQuery({
    queryKey: ["transcripts", video],
    queryFn: ({ signal }) => request<Page<Transcript>>("GET", listPath(video), { signal }),
    refetchInterval: ({ state }) =>
      state.data?.items.some((each) => each.progress_permille !== null) ? PROGRESS_POLL_MS : polling,
    staleTime: 0,
  });
}

/** The previous text stays visible while a new revision loads. */
export function useTranscriptText(video: string, transcript: Transcript) {
  return useQuery({
    queryKey: textKey(video, transcript),
    queryFn: ({ signal }) =>
      request<TranscriptText>("GET", `${listPath(video)}/${encode(transcript.id)}`, { signal }),
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    // Each correction leaves a revision behind, which can take megabytes.
    gcTime: 10_000,
  });
}

export const changeCue = (client: QueryClient, video: string, id: string, change: CueChange) =>
  changeCues(client, video, id, [change]);

export async function changeCues(client: QueryClient, video: string, id: string, cues: readonly CueChange[]) {
  try {
    const body = { cues };
    const text = await request<TranscriptText>("PATCH", `${listPath(video)}/${encode(id)}`, { body });
    client.setQueryData(textKey(video, text.transcript), text);
  } finally {
    await refreshTranscripts(client, video);
  }
}

export type ReplacementQuery = { find: string; replace: string; match_case: boolean; partial_words: boolean };

/** Returns the corrections that make a replacement, and those that undo it. It changes nothing. */
export const planReplacement = (video: string, id: string, query: ReplacementQuery) =>
  request<Body<"TranscriptReplacement">>("GET", `${listPath(video)}/${encode(id)}/replacement`, { query });

/** `null` goes back to the original language. */
export const setLanguage = (video: string, id: string, language: string | null) =>
  request<Transcript>("PUT", `${listPath(video)}/${encode(id)}/language`, { body: { language } });

/** The video has the revision of the player's subtitles. */
export function refreshTranscripts(client: QueryClient, video: string) {
  void client.invalidateQueries({ queryKey: ["video", video] });
  return client.invalidateQueries({ queryKey: ["transcripts", video] });
}

export const transcribe = (video: string, language: string | null) =>
  request<Transcript>("POST", listPath(video), { body: { language } });

export const removeTranscript = (video: string, id: string) =>
  request<void>("DELETE", `${listPath(video)}/${encode(id)}`);

/** Stops speech recognition. The text of an earlier one stays. */
export async function cancelTranscription(video: string, { id, is_ready }: Transcript): Promise<unknown> {
  if (!is_ready) return removeTranscript(video, id);
  // Cancelling one part cancels the others. Queued jobs come first, because they can start between the requests.
  for (const state of ["waiting", "running"] as const) {
    let cursor: string | null = null;
    do {
      const page: Page<Job> = await listJobs({ video, state }, JOBS_PER_PAGE, cursor);
      const job = page.items.find(({ kind }) => kind.startsWith("speech-"));
      if (job) return cancelJob(job.id);
      cursor = page.next_cursor;
    } while (cursor);
  }
}

export async function importTranscript(video: string, file: File): Promise<Transcript> {
  const init = { body: file, headers: { "content-type": "application/octet-stream" } };
  const response = await send("POST", `${listPath(video)}/import`, { filename: file.name }, init);
  return (await response.json()) as Transcript;
}

/** `path` is that of a video, a subclip or a string-out. */
export async function downloadTranscript(
  path: string,
  format: TranscriptFormat,
  query: { transcript?: string | null; language?: string | null },
) {
  const response = await send("GET", `${path}/transcript-export`, { format, ...query }, {});
  const { name, blob } = await attached(response);
  download(blob, name ?? `transcript.${format}`);
}

export interface SubtitleSource {
  of: "videos" | "stringouts";
  id: string;
  revision: string;
}

const NO_SUBTITLES: readonly PlayerSubtitles[] = [];

export function useSubtitles({ of, id, revision }: SubtitleSource): readonly PlayerSubtitles[] {
  const query = useQuery({
    queryKey: [`subtitles-of-${of}`, id, revision],
    queryFn: ({ signal }) =>
      request<Page<PlayerSubtitles>>("GET", `/${of}/${encode(id)}/subtitles`, { signal }),
    placeholderData: keepPreviousData,
    gcTime: 10_000,
  });
  return query.data?.items ?? NO_SUBTITLES;
}

export function useSpeechSetup(refetchInterval: number | false = false) {
  return useQuery({
    queryKey: ["speech"],
    queryFn: ({ signal }) => request<Body<"SpeechSetup">>("GET", "/speech", { signal }),
    refetchInterval,
    staleTime: 0,
  });
}

/** `null` removes the rule. */
export function setSpeechRule(project: string, rule: { language: string | null } | null) {
  const path = `/projects/${encode(project)}/speech-rule`;
  return rule ? request("PUT", path, { body: rule }) : request("DELETE", path);
}
