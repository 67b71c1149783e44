// The status of a video or a job: a word with an icon, since colour alone is not accessible.

import type { JobState, ReviewState, Video, VideoStatus } from "../api/types";
import { percent } from "../lib/format";
import { isListed } from "../library/inPlace";
import { isQueued } from "../library/video-list/status";
import { JOB_WORDS, STATUS_WORDS } from "./statusStrings";
import { Icon, type IconName } from "./Icon";
import { reviewText } from "../review/approvals/reviewText";
import { ORIGINALS } from "../library/originals/strings";
import { safetyMark } from "../library/originals/safety";

export type Tone = "good" | "busy" | "idle" | "warn" | "bad";

/** For a status that a newer node has added. */
export const UNKNOWN_STYLE: [Tone, IconName] = ["idle", "clock"];

const STATUS_LOOKS: Record<VideoStatus, [Tone, IconName]> = {
  uploading: ["busy", "upload"],
  probing: ["busy", "search"],
  rendering: ["busy", "progress"],
  ready: ["good", "check"],
  failed: ["bad", "alert"],
  kept: ["good", "check"],
};

const JOB_LOOKS: Record<JobState, [Tone, IconName]> = {
  waiting: ["idle", "clock"],
  running: ["busy", "progress"],
  done: ["good", "check"],
  failed: ["bad", "alert"],
  cancelled: ["idle", "cancel"],
};

export function VideoChip({ video }: { video: Video }) {
  if (isListed(video) || isQueued(video)) return <JobChip state="waiting" permille={0} />;
  const [tone, icon] = STATUS_LOOKS[video.status] ?? UNKNOWN_STYLE;
  const hasProgress = video.status === "uploading" || video.status === "rendering";
  return (
    <Chip tone={tone} icon={icon}>
      {STATUS_WORDS[video.status] ?? video.status}
      {hasProgress && <span className="numeric"> {percent(video.progress_permille)}</span>}
    </Chip>
  );
}

const VERDICT_LOOKS: Record<ReviewState, [Tone, IconName]> = {
  approved: ["good", "check"],
  needs_changes: ["bad", "retry"],
  waiting: ["idle", "clock"],
};

/** Nothing while nobody is expected to judge the video. */
export function VerdictChip({ video }: { video: Video }) {
  if (!video.review) return null;
  const [tone, icon] = VERDICT_LOOKS[video.review] ?? UNKNOWN_STYLE;
  return (
    <Chip tone={tone} icon={icon}>
      {reviewText(video)}
    </Chip>
  );
}

/** Shows the archive state if the original is safe and the video has synced. */
export function SafetyChip({ video }: { video: Video }) {
  const mark = safetyMark(video);
  if (!mark) return <ArchiveChip archive={video.archive} />;
  return (
    <Chip tone={mark.tone} icon={mark.tone === "idle" ? "clock" : "alert"}>
      {mark.text}
    </Chip>
  );
}

/** Nothing if the nodes keep the original, and no transfer is running. */
export function ArchiveChip({ archive }: Pick<Video, "archive">) {
  if (!archive || archive.state === "copied") return null;
  const { state } = archive;
  return (
    <Chip tone={state === "damaged" ? "warn" : "idle"} icon={state === "damaged" ? "alert" : "archive"}>
      {ORIGINALS.archiveStates[state] ?? state}
    </Chip>
  );
}

export function JobChip({ state, permille }: { state: JobState; permille: number }) {
  const [tone, icon] = JOB_LOOKS[state] ?? UNKNOWN_STYLE;
  return (
    <Chip tone={tone} icon={icon}>
      {JOB_WORDS[state] ?? state}
      {state === "running" && <span className="numeric"> {percent(permille)}</span>}
    </Chip>
  );
}

export function Chip({ tone, icon, children }: { tone: Tone; icon: IconName; children: React.ReactNode }) {
  return (
    <span className={`chip chip-${tone}`}>
      <Icon name={icon} />
      <span>{children}</span>
    </span>
  );
}
