// Asks whether a video is the next version of an older one with a similar name.

import "./versions.css";
import { useState } from "react";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { videoQuery } from "../../library/useVideo";
import { VERSIONS as V } from "./strings";
import { decline, isDeclined } from "./declined";
import { hasVersionNumber } from "./order";
import { stack } from "./stack";
import { useVersions } from "./versions";

export default function NextVersion({ video }: { video: Video }) {
  const client = useQueryClient();
  const [isAsked, setAsked] = useState(() => isDeclined(video.id));
  const mayBe = !isAsked && video.versions === 1 && (Boolean(video.sequence) || hasVersionNumber(video));
  const older = useVersions(video, mayBe).data?.candidates[0];
  // Sequences often differ only in their folders.
  const enabled = Boolean(older && video.sequence);
  const folder = useQuery({ ...videoQuery(older?.video ?? ""), enabled }).data?.sequence?.folder;
  if (!mayBe || !older) return null;
  const question = V.question(folder ? `${folder}/${older.filename}` : older.filename);
  return (
    <fieldset className="next-version" aria-label={question}>
      <p>{question}</p>
      <button
        className="button button-small"
        type="button"
        onClick={() => {
          setAsked(true);
          void stack(client, { id: older.video, filename: older.filename }, video);
        }}
      >
        {V.yes}
      </button>
      <button
        className="button button-small button-quiet"
        type="button"
        onClick={() => {
          setAsked(true);
          decline(video.id);
        }}
      >
        {V.no}
      </button>
    </fieldset>
  );
}
