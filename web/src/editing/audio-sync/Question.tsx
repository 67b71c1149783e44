// Above the tabs of a video: a recording was found, and somebody has to say whether it is right.

import "../../review/versions/versions.css";
import "./audio-sync.css";
import { lazy, Suspense, useState } from "react";
import { useHasLevel } from "../../access/projectRole";
import { confirmSound, useSyncedSound } from "./api";
import type { SyncedSound, Video } from "../../api/types";
import { useVideo } from "../../library/useVideo";
import { useChange } from "../../api/useChange";
import { Link } from "../../lib/router";
import { notify } from "../../ui/notify";
import { useDeletedIds } from "../../lib/undoableDelete";
import { AUDIO_SYNC as S } from "./strings";
import { pairOf, settle } from "./settle";
import { Conflict } from "./Conflict";

const ListenDialog = lazy(() => import("./ListenDialog"));

export function Question({ video, onListen }: { video: Video; onListen: () => void }) {
  const hidden = useDeletedIds();
  const items = useSyncedSound(video.id).data?.items ?? [];
  const item = items.find((each) => each.is_doubtful && !hidden.has(pairOf(each)));
  if (!item) return null;
  const isRecording = item.recording.id === video.id;
  const question = isRecording ? S.questionOf(item.video.filename) : S.questionHere(item.recording.filename);
  return <Ask item={item} question={question} onListen={onListen} />;
}

interface AskProps {
  item: SyncedSound;
  question: string;
  onListen: () => void;
}

function Ask({ item, question, onListen }: AskProps) {
  const { video, recording } = item;
  // On the page of a recording, the videos may be in other projects.
  const project = useVideo(video.id).data?.project;
  const mayEdit = useHasLevel(project ?? "", "editor");
  const { busy, run } = useChange("synced-sound", "video");
  const [isOpen, setOpen] = useState(false);
  if (project === undefined || !mayEdit) return null;
  const answer = async (isRight: boolean) => {
    setOpen(false);
    if (!isRight) settle(item, false);
    else if (await run(() => confirmSound(video.id, recording.id)))
      notify(S.used(video.filename, recording.filename));
  };
  return (
    <fieldset className="next-version" aria-label={question}>
      <p className="sound-question">
        {question} <Conflict item={item} />
      </p>
      <button
        className="button button-small"
        type="button"
        onClick={() => {
          onListen();
          setOpen(true);
        }}
      >
        {S.listen}
      </button>
      <button className="button button-small" type="button" disabled={busy} onClick={() => void answer(true)}>
        {S.yes}
      </button>
      <button
        className="button button-small button-quiet"
        type="button"
        disabled={busy}
        onClick={() => void answer(false)}
      >
        {S.no}
      </button>
      <Link className="hint" to="/sound">
        {S.reviewAll}
      </Link>
      {isOpen && (
        <Suspense fallback={null}>
          <ListenDialog
            item={item}
            onAnswer={(isRight) => void answer(isRight)}
            onClose={() => setOpen(false)}
          />
        </Suspense>
      )}
    </fieldset>
  );
}
