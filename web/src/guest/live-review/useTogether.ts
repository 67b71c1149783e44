// Watching together: shows others what one sees, or follows the one who leads.

import { useCallback, useEffect, useRef, useState } from "react";
import type { Cell } from "../cell";
import type { Film } from "../video";
import type { Session } from "../session";
import { correction, ledFrame, Pace } from "./sync";
import type { Lead, Leading } from "../types";
import type { PlayerHandle } from "../player/usePlayer";

const LEAD_EVERY_MS = 500;
const CHECK_EVERY_MS = 1000;
/** Events of the film after which followers have to know more. */
const TELLING = ["play", "playing", "pause", "seeking", "seeked", "waiting", "ratechange", "ended"] as const;

interface Together {
  session: Session;
  film: Film | null;
  player: Cell<PlayerHandle | null>;
  leading: Leading | null;
  choose: (video: string) => void;
}

export function useTogether({ session, film, player, leading, choose }: Together) {
  const [isFollowing, setFollowing] = useState(false);
  /** The name under which this guest leads. */
  const [name, setName] = useState<string | null>(null);
  const isLeading = name !== null;
  const hasLed = useRef(false);
  const isStopping = useRef(false);
  /** The last request: they have to arrive in order, or the film would be led for ever. */
  const sent = useRef(Promise.resolve());
  const send = useCallback(
    (lead: Lead | { video: null }) => {
      const request = () => session.request("PUT", "leading", lead);
      sent.current = sent.current.then(request).then(
        () => undefined,
        () => undefined,
      );
    },
    [session],
  );
  const id = film?.id;
  // Its addresses change while it plays.
  const latestFilm = useRef(film);
  latestFilm.current = film;

  // Somebody else has taken over.
  useEffect(() => {
    if (leading?.is_me) hasLed.current = true;
    else if (hasLed.current) {
      hasLed.current = false;
      setName(null);
    }
    if (!leading) setFollowing(false);
  }, [leading]);

  useEffect(() => {
    if (name === null || id === undefined) return;
    const pace = new Pace<Lead>(LEAD_EVERY_MS, send);
    const tell = () => {
      const handle = player.get();
      const element = handle?.element;
      if (!handle || handle.film !== id) return;
      // At another speed, followers see one frame after the other.
      const isPlaying = element
        ? !element.paused && element.readyState > 2 && element.playbackRate === 1
        : false;
      pace.push({ video: id, frame: handle.frame(), is_playing: isPlaying, name });
    };
    tell();
    const element = player.get()?.element;
    for (const event of TELLING) element?.addEventListener(event, tell);
    const steady = setInterval(() => {
      if (element && !element.paused && element.playbackRate !== 1) tell();
    }, LEAD_EVERY_MS);
    const leave = () => void session.request("PUT", "leading", { video: null }).catch(() => undefined);
    addEventListener("pagehide", leave);
    return () => {
      removeEventListener("pagehide", leave);
      pace.flush();
      if (isStopping.current) send({ video: null });
      isStopping.current = false;
      clearInterval(steady);
      for (const event of TELLING) element?.removeEventListener(event, tell);
    };
  }, [name, id, session, player, send]);

  useEffect(() => {
    if (!isFollowing || !leading || leading.is_me) return;
    if (leading.video !== id) return choose(leading.video);
    const { rate, end } = latestFilm.current ?? { rate: { num: 25, den: 1 }, end: 1 };
    const target = () => ledFrame(leading, session.nodeTime(), rate, end - 1);
    const follow = (isFirst: boolean) => {
      const handle = player.get();
      const element = handle?.element;
      if (!handle || !element) return;
      if (!leading.is_playing || target() >= end - 1) {
        if (!element.paused) handle.pause();
        if (handle.frame() !== target()) handle.seek(target());
        return;
      }
      const what = isFirst && element.paused ? "seek" : correction(handle.frame(), target(), rate);
      if (what === "seek") handle.seek(target());
      else if (element.playbackRate !== what) element.playbackRate = what;
      if (element.paused) handle.play();
    };
    follow(true);
    const timer = setInterval(() => follow(false), CHECK_EVERY_MS);
    const element = player.get()?.element;
    return () => {
      clearInterval(timer);
      if (element) element.playbackRate = element.defaultPlaybackRate;
    };
  }, [isFollowing, leading, id, session, player, choose]);

  return {
    isFollowing,
    isLeading,
    follow: setFollowing,
    lead: (as: string) => {
      setFollowing(false);
      setName(as);
    },
    stop: useCallback(() => {
      isStopping.current = true;
      hasLed.current = false;
      setName(null);
    }, []),
  };
}
