// Requests for the settings and frames of image sequences.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { FrameStatus, SequenceSettings, Video } from "../../api/types";
import { useVideo } from "../useVideo";

/** Fetched again whenever an event changes the sequence. */
export function useFrameStatus(id: string): FrameStatus | undefined {
  const video = useVideo(id).data;
  const { files, missing_frames, bad_frames } = video?.sequence ?? {};
  const isSequence = Boolean(video?.sequence);
  return useQuery({
    queryKey: ["frame-status", id, video?.generation, files, missing_frames, bad_frames],
    queryFn: ({ signal }) => request<FrameStatus>("GET", `/videos/${encode(id)}/sequence/status`, { signal }),
    // A video file can have frame numbers too, but has no frame status.
    enabled: isSequence,
    placeholderData: (old) => (isSequence ? old : undefined),
    gcTime: 0,
  }).data;
}

export function saveSettings(video: string, body: SequenceSettings) {
  return request<Video>("PUT", `/videos/${encode(video)}/sequence`, { body });
}

const defaultsPath = (project: string) => `/projects/${encode(project)}/sequence-settings`;

export function useDefaults(project: string) {
  return useQuery({
    queryKey: ["sequence-defaults", project],
    queryFn: ({ signal }) => request<SequenceSettings>("GET", defaultsPath(project), { signal }),
    // No event announces a change.
    staleTime: 0,
  });
}

export function saveDefaults(project: string, body: SequenceSettings) {
  return request<SequenceSettings>("PUT", defaultsPath(project), { body });
}
