// All recordings of which somebody has to say whether they are the sound of a video, one after another.

import "./audio-sync.css";
import { useEffect, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { LoadFailed } from "../../ui/LoadFailed";
import { useDoubtfulSound } from "./api";
import { videoQuery } from "../../library/useVideo";
import { usePageTitle } from "../../lib/hooks";
import { useDeletedIds } from "../../lib/undoableDelete";
import { AUDIO_SYNC as S } from "./strings";
import { Notice } from "../../ui/states";
import { Doubt } from "./UncertainMatch";
import { pairOf, settle } from "./settle";

export default function Doubts() {
  const heading = usePageTitle(S.review);
  const client = useQueryClient();
  const query = useDoubtfulSound();
  const hidden = useDeletedIds();
  const [open, setOpen] = useState<string | null>(null);
  const [isListening, setListening] = useState(false);
  const items = query.data?.items.filter((item) => !hidden.has(pairOf(item))) ?? [];
  const at = Math.max(
    0,
    items.findIndex((item) => pairOf(item) === open),
  );
  const next = items[at + 1];
  useEffect(() => {
    // So that the next one is there at once.
    for (const { id } of next ? [next.video, next.recording] : []) void client.prefetchQuery(videoQuery(id));
  }, [client, next]);
  return (
    <section className="page doubts">
      <div className="library-head">
        <h1 ref={heading} tabIndex={-1}>
          {S.review}
        </h1>
        {items.length > 0 && (
          <span className="hint numeric" role="status">
            {S.left(items.length)}
          </span>
        )}
      </div>
      <LoadFailed query={query} />
      {query.data && items.length === 0 && (
        <Notice icon="check" title={S.none}>
          <p>{S.noneHint}</p>
        </Notice>
      )}
      {items.length > 0 && <p className="hint">{S.reviewHint}</p>}
      <ul>
        {items.map((item, index) => {
          const pair = pairOf(item);
          return (
            <li key={pair}>
              {index === at ? (
                <Doubt
                  item={item}
                  isListening={isListening}
                  isFocused={open !== null}
                  onListen={() => setListening(true)}
                  onAnswer={(isRight) => {
                    const after = items[index + 1] ?? items[0];
                    setOpen(after ? pairOf(after) : "");
                    settle(item, isRight, () => setOpen(pair));
                  }}
                />
              ) : (
                <button className="doubt-closed" type="button" onClick={() => setOpen(pair)}>
                  <span>{item.video.filename}</span>
                  <span className="hint">{item.recording.filename}</span>
                </button>
              )}
            </li>
          );
        })}
      </ul>
    </section>
  );
}
