// The pictures of frames, one after another, for as long as the page is open.

import { useCallback, useEffect, useRef, useState } from "react";

export interface Pictures {
  /** The address of a picture; `null` if there is none, `undefined` if it is not taken yet. */
  of: (frame: number) => string | null | undefined;
  /** The frame to take next; `null` once all are there. */
  next: number | null;
  done: number;
  all: number;
  add: (frame: number, picture: Blob | null) => void;
}

export function usePictures(wanted: readonly number[]): Pictures {
  const [taken, setTaken] = useState<ReadonlyMap<number, string | null>>(new Map());
  const urls = useRef<string[]>([]);
  useEffect(
    () => () => {
      for (const url of urls.current) URL.revokeObjectURL(url);
    },
    [],
  );
  const add = useCallback((frame: number, picture: Blob | null) => {
    const url = picture && URL.createObjectURL(picture);
    if (url) urls.current.push(url);
    setTaken((old) => new Map(old).set(frame, url));
  }, []);
  const frames = [...new Set(wanted)].sort((one, other) => one - other);
  const missing = frames.filter((frame) => !taken.has(frame));
  return {
    of: (frame) => taken.get(frame),
    next: missing[0] ?? null,
    done: frames.length - missing.length,
    all: frames.length,
    add,
  };
}
