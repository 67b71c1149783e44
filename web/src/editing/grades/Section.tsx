// Shows the grade of a video in its Info tab, where editors can replace or remove it.

import "./grades.css";
import { useRef } from "react";
import { useHasLevel } from "../../access/projectRole";
import { BASE, encode, request } from "../../api/client";
import type { Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { notify } from "../../ui/notify";
import { importGrades } from "./importGrades";
import { GRADES as G } from "./strings";

export function Section({ video }: { video: Video }) {
  const canEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  const { busy, run } = useChange("video");
  const picker = useRef<HTMLInputElement>(null);
  const { grade } = video;
  if (!grade && (!canEdit || video.kind === "document" || video.video_codec === "none")) return null;
  const path = `/videos/${encode(video.id)}/grade`;
  const remove = async () => {
    await request("DELETE", path);
    const undo = () => void run(() => request("PUT", path, { body: grade }));
    notify(G.removed, { action: { name: SHELL.undo, run: undo } });
  };
  return (
    <section className="facts" aria-label={G.title}>
      <h2>{G.title}</h2>
      {grade ? (
        <dl>
          {(["slope", "offset", "power", "saturation"] as const).map((name) => (
            <div key={name}>
              <dt>{G[name]}</dt>
              <dd className="numeric">{[grade[name]].flat().join(" ")}</dd>
            </div>
          ))}
        </dl>
      ) : (
        <p className="hint">{G.none}</p>
      )}
      <div className="grade-actions">
        {canEdit && (
          <button
            className="button button-small"
            type="button"
            disabled={busy}
            onClick={() => picker.current?.click()}
          >
            {G.choose}
          </button>
        )}
        {grade && (
          <a className="button button-small" href={`${BASE}${path}/export`} download>
            {G.download}
          </a>
        )}
        {grade && canEdit && (
          <button
            className="button button-small"
            type="button"
            disabled={busy}
            onClick={() => void run(remove)}
          >
            {G.remove}
          </button>
        )}
      </div>
      <input
        ref={picker}
        type="file"
        accept=".cdl,.cc,.ccc,.edl,.ale"
        hidden
        aria-hidden="true"
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0];
          currentTarget.value = "";
          if (file) void run(() => importGrades(file, video.id, null));
        }}
      />
    </section>
  );
}
