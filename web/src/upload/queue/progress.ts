// Pure: the order and the total progress of the uploads of this tab.

import { isActive, rate, type Session } from "../session";

export interface Groups {
  /** Failed uploads, and shots that would replace frames. */
  problems: readonly Session[];
  /** Sending, interrupted or paused. */
  running: readonly Session[];
  queued: readonly Session[];
  done: readonly Session[];
}

/** `rejected`: the ids of videos that failed after their upload. */
export function grouped(
  sessions: readonly Session[],
  rejected: ReadonlySet<string | null> = new Set(),
): Groups {
  const of = (...phases: Session["phase"][]) => sessions.filter(({ phase }) => phases.includes(phase));
  return {
    problems: [...of("failed"), ...of("done").filter(({ videoId }) => rejected.has(videoId)), ...of("known")],
    running: of("sending", "waiting", "paused"),
    queued: of("queued"),
    // The newest first.
    done: of("done")
      .filter(({ videoId }) => !rejected.has(videoId))
      .reverse(),
  };
}

export interface Total {
  /** Uploads that are not finished, also paused ones. */
  open: number;
  all: number;
  permille: number;
  /** `null` until there is a rate to estimate with. */
  secondsLeft: number | null;
}

export function totalOf(sessions: readonly Session[]): Total {
  const counted = sessions.filter(({ phase }) => phase !== "failed" && phase !== "known");
  const sum = (value: (session: Session) => number) =>
    counted.reduce((total, each) => total + value(each), 0);
  const [size, sent] = [sum(({ sizeBytes }) => sizeBytes), sum(({ sentBytes }) => sentBytes)];
  const perSecond = sum((session) => rate(session) ?? 0);
  const left = counted.filter(isActive).reduce((total, each) => total + each.sizeBytes - each.sentBytes, 0);
  return {
    open: counted.filter(({ phase }) => phase !== "done").length,
    all: counted.length,
    permille: size === 0 ? 0 : Math.floor((sent * 1000) / size),
    secondsLeft: perSecond > 0 ? Math.ceil(left / perSecond) : null,
  };
}
