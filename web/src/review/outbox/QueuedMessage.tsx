// A comment or reply that is waiting to be sent, or was refused.

import type { ReactNode } from "react";
import { SHELL } from "../../app/strings";
import { notify } from "../../ui/notify";
import { Chip } from "../../ui/StateChip";
import { discard, setRefusal, store, type Queued } from "./store";
import { OUTBOX as O } from "./strings";

/** `children` precede the status. */
export function QueuedMessage({ item, children }: { item: Queued; children?: ReactNode }) {
  const { key, body, refusal } = item;
  const remove = () => {
    discard(key);
    notify(O.discarded, { action: { name: SHELL.undo, run: () => void store(item) } });
  };
  return (
    <div className="thread-body queued">
      <div className="thread-head">
        {children}
        <Chip tone={refusal === null ? "idle" : "bad"} icon={refusal === null ? "clock" : "alert"}>
          {refusal === null ? O.isWaiting : O.isRefused}
        </Chip>
        {item.thread === null && item.body.strokes.length > 0 && (
          <span className="hint">{O.withDrawing}</span>
        )}
      </div>
      {body.text && <p className="thread-text">{body.text}</p>}
      {refusal !== null && <p className="bad">{refusal}</p>}
      <span className="thread-tools">
        {refusal !== null && (
          <button
            className="button button-small button-quiet"
            type="button"
            onClick={() => setRefusal(key, null)}
          >
            {SHELL.tryAgain}
          </button>
        )}
        <button
          className="button button-small button-quiet"
          type="button"
          aria-label={O.discardLabel(body.text.slice(0, 60))}
          onClick={remove}
        >
          {O.discard}
        </button>
      </span>
    </div>
  );
}
