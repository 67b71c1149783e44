// Beside the facts of a video: which recording it plays with, and those that were found. For a recording: its videos.

import "./audio-sync.css";
import { lazy, Suspense, useState } from "react";
import { useChange } from "../../api/useChange";
import { useHasLevel } from "../../access/projectRole";
import { confirmSound, leaveSound, useSyncedSound } from "./api";
import type { SyncedSound, Video } from "../../api/types";
import { Link } from "../../lib/router";
import { notify } from "../../ui/notify";
import { keep } from "../../lib/undoableDelete";
import { SHELL } from "../../app/strings";
import { AUDIO_SYNC as S } from "./strings";
import { Icon } from "../../ui/Icon";
import { foundText } from "./foundText";
import { Mover } from "./OffsetControl";
import { pairOf } from "./settle";
import { Conflict } from "./Conflict";
import { OtherTracks } from "./OtherTracks";

const RecordingDialog = lazy(() => import("./RecordingDialog"));

export function Section({ video }: { video: Video }) {
  const items = useSyncedSound(video.id).data?.items;
  if (!items || video.kind === "document") return null;
  if (video.video_codec !== "none") return <SoundOf video={video} items={items} />;
  return items.length > 0 ? <Videos items={items} /> : null;
}

function Videos({ items }: { items: readonly SyncedSound[] }) {
  return (
    <section className="synced" aria-labelledby="synced-title">
      <h2 id="synced-title">{S.videos}</h2>
      <ul>
        {items.map((item) => (
          <li key={item.video.id}>
            <Link to={`/videos/${item.video.id}`}>{item.video.filename}</Link>
            <span className="hint">
              {foundText(item)}
              {!item.is_used && ` · ${item.is_doubtful ? S.unconfirmed : S.unused}`}
            </span>
            <Conflict item={item} />
          </li>
        ))}
      </ul>
    </section>
  );
}

function SoundOf({ video, items }: { video: Video; items: readonly SyncedSound[] }) {
  const mayEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  const { busy, run } = useChange("synced-sound", "video");
  const [isChoosing, setChoosing] = useState(false);
  const used = items.find(({ is_used }) => is_used);
  const others = items.filter((item) => item !== used);
  const use = async (
    { id, filename }: Pick<Video, "id" | "filename">,
    startNs?: number,
    expected?: string,
  ) => {
    // It may have been rejected a moment ago.
    keep(pairOf({ video, recording: { id, filename } }));
    if (await run(() => confirmSound(video.id, id, startNs, false, expected)))
      notify(S.used(video.filename, filename));
  };
  const backToCamera = async ({ recording }: SyncedSound) => {
    const done = await run(() => leaveSound(video.id, recording.id));
    const undo = () => void use(recording, undefined, "none");
    if (done) notify(S.cameraUsed(video.filename), { action: { name: SHELL.undo, run: undo } });
  };
  // Most videos have only the sound of their camera, and those who may not change that need not read it.
  if (!mayEdit && items.length === 0) return null;
  return (
    <section className="synced" aria-labelledby="synced-title">
      <h2 id="synced-title">{S.title}</h2>
      {used ? (
        <div className="synced-used">
          <Link to={`/videos/${used.recording.id}`}>{used.recording.filename}</Link>
          {mayEdit && video.frame_rate ? (
            <Mover key={used.recording.id} item={used} rate={video.frame_rate} />
          ) : (
            <span className="hint">{foundText(used)}</span>
          )}
          <Conflict item={used} />
          <OtherTracks video={video.id} />
          {mayEdit && (
            <button
              className="button button-small"
              type="button"
              disabled={busy}
              onClick={() => void backToCamera(used)}
            >
              {S.useCamera}
            </button>
          )}
        </div>
      ) : (
        video.audio_tracks.length > 0 && <p>{S.camera}</p>
      )}
      {others.length > 0 && (
        <>
          <h3>{S.others}</h3>
          <ul>
            {others.map((item) => (
              <li key={item.recording.id}>
                <Link to={`/videos/${item.recording.id}`}>{item.recording.filename}</Link>
                <span className="hint">
                  {foundText(item)}
                  {item.is_doubtful && ` · ${S.unconfirmed}`}
                </span>
                <Conflict item={item} />
                {mayEdit && (
                  <button
                    className="button button-small"
                    type="button"
                    disabled={busy}
                    aria-label={S.syncLabel(item.recording.filename)}
                    onClick={() => void use(item.recording)}
                  >
                    {S.use}
                  </button>
                )}
              </li>
            ))}
          </ul>
        </>
      )}
      {mayEdit && (
        <button className="button button-small button-quiet" type="button" onClick={() => setChoosing(true)}>
          <Icon name="search" />
          {S.choose}
        </button>
      )}
      {isChoosing && (
        <Suspense fallback={null}>
          <RecordingDialog
            video={video}
            onChoose={(recording, startNs) => {
              setChoosing(false);
              void use(recording, startNs);
            }}
            onClose={() => setChoosing(false)}
          />
        </Suspense>
      )}
    </section>
  );
}
