// Finds one video by its name, while that is typed.

import "./finder.css";
import "../tags/labels.css";
import { useState, type ReactNode } from "react";
import { useQuery } from "@tanstack/react-query";
import { listVideos } from "../../api/client";
import { NO_FILTER } from "./filter";
import type { Video } from "../../api/types";
import { useDebounced } from "../../lib/hooks";

const VIDEOS_MAX = 6;
const TYPING_MS = 120;

interface VideoFinderProps {
  label: string;
  /** Videos that are requested, if `offered` leaves some out. */
  limit?: number;
  /** Those that can be chosen, in their order. */
  offered?: (found: readonly Video[]) => readonly Video[];
  /** What is shown of a video. */
  children: (video: Video) => ReactNode;
  onChoose: (video: Video) => void;
}

export function VideoFinder({
  label,
  limit = VIDEOS_MAX,
  offered = (found) => found,
  children,
  onChoose,
}: VideoFinderProps) {
  const [text, setText] = useState("");
  const q = useDebounced(text.trim(), TYPING_MS);
  const videos = useQuery({
    queryKey: ["finder", limit, q],
    queryFn: ({ signal }) => listVideos({ ...NO_FILTER, q }, limit, null, signal),
    placeholderData: (old) => old,
  });
  return (
    <search className="finder">
      <input
        aria-label={label}
        placeholder={label}
        className="text-field"
        type="search"
        spellCheck="false"
        autoComplete="off"
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
      />
      <ul>
        {offered(videos.data?.items ?? [])
          .slice(0, VIDEOS_MAX)
          .map((video) => (
            <li key={video.id}>
              <button type="button" onClick={() => onChoose(video)}>
                {children(video)}
              </button>
            </li>
          ))}
      </ul>
    </search>
  );
}
