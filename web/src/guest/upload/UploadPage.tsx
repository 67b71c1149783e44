// The page of an upload link: a guest chooses or drops files, and follows their progress.

import "./upload.css";
import { useLayoutEffect, useRef, useState } from "react";
import { bytes, dayAndTime, percent } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { Brand, type Branding } from "../../ui/Brand";
import { useValue } from "../cell";
import { W } from "../i18n";
import { tell, Toasts } from "../toast";
import { isActive, Queue, type Entry } from "./queue";

/** The data that the node embeds in the page. */
export interface UploadRequest extends Branding {
  title: string;
  message: string;
  sender: string | null;
  expires_at: string;
  limit_bytes: number;
}

const U = W.upload;

export function UploadPage({ link, upload }: { link: string; upload: UploadRequest }) {
  const [queue] = useState(() => new Queue(link));
  const entries = useValue(queue);
  const picker = useRef<HTMLInputElement>(null);
  const isOver = useDrop(queue);
  const isBusy = entries.some(isActive);
  useKeepAwake(isBusy);
  const done = entries.filter(({ state }) => state === "done").length;
  const sum = (field: "sentBytes" | "sizeBytes") =>
    entries.reduce(
      (total, entry) => total + (isActive(entry) || entry.state === "done" ? entry[field] : 0),
      0,
    );
  const progress = isBusy ? percent((1000 * sum("sentBytes")) / (sum("sizeBytes") || 1)) : "";
  useLayoutEffect(() => {
    document.title = `${progress} ${upload.title}`;
  }, [progress, upload.title]);
  // A link that expires at midnight is shown as open until 23:59.
  const lastMoment = new Date(Date.parse(upload.expires_at) - 1).toISOString();
  return (
    <main className="upload-page">
      <Brand {...upload} />
      <header>
        <h1 className="break">{upload.title}</h1>
        {upload.sender && <p className="hint">{U.requestedBy(upload.sender)}</p>}
      </header>
      {upload.message && <p className="welcome">{upload.message}</p>}
      <div className="dropzone" data-over={isOver || undefined}>
        <Icon name="upload" />
        <p className="dropzone-hint">{U.drop}</p>
        <button className="button button-primary" type="button" onClick={() => picker.current?.click()}>
          {U.choose}
        </button>
        <input
          ref={picker}
          type="file"
          multiple
          hidden
          onChange={({ currentTarget }) => {
            queue.add([...(currentTarget.files ?? [])]);
            currentTarget.value = "";
          }}
        />
        <p className="hint">
          {U.limit(bytes(upload.limit_bytes))}
          <br />
          {U.openUntil(dayAndTime(lastMoment))}
        </p>
      </div>
      <div className="sent-summary">
        <p role="status">
          {entries.length > 0 && (done === entries.length ? U.complete : U.uploaded(done, entries.length))}{" "}
          {isBusy && U.keepOpen}
        </p>
        <span className="numeric">{progress}</span>
      </div>
      <ul>
        {entries.map((entry) => (
          <Row key={entry.key} entry={entry} queue={queue} />
        ))}
      </ul>
      <Toasts />
    </main>
  );
}

function Row({ entry, queue }: { entry: Entry; queue: Queue }) {
  const { name, state, sentBytes, sizeBytes } = entry;
  const action = (icon: "retry" | "cancel", label: string, run: () => void) => (
    <button className="control" type="button" aria-label={`${label}: ${name}`} title={label} onClick={run}>
      <Icon name={icon} />
    </button>
  );
  return (
    <li className="sent-file" data-state={state}>
      <Icon name={state === "done" ? "check" : isActive(entry) ? "upload" : "alert"} />
      <div>
        <p className="break">{name}</p>
        {state === "uploading" && <progress aria-label={name} value={sentBytes} max={sizeBytes} />}
        <p className={state === "failed" ? "hint bad" : "hint numeric"}>{statusOf(entry)}</p>
      </div>
      {state === "failed" && action("retry", W.tryAgain, () => queue.retry(entry))}
      {action("cancel", state === "done" ? U.hide : W.cancel, () => queue.remove(entry))}
    </li>
  );
}

function statusOf({ state, code = "", sentBytes, sizeBytes, isReconnecting }: Entry): string {
  const errors: Record<string, string> = { ...U.errors, link_not_found: `${W.expired} ${W.expiredHint}` };
  if (state === "failed") return errors[code] ?? U.failed;
  if (state !== "uploading") return `${bytes(sizeBytes)} · ${U[state]}`;
  return isReconnecting ? U.reconnecting : `${bytes(sentBytes)} / ${bytes(sizeBytes)}`;
}

/** Accepts files that are dropped anywhere on the page. Returns whether some are being dragged over it. */
function useDrop(queue: Queue): boolean {
  const [isOver, setOver] = useState(false);
  useLayoutEffect(() => {
    const handle = (event: DragEvent) => {
      event.preventDefault();
      setOver(event.type === "dragover");
      if (event.type !== "drop") return;
      const items = [...(event.dataTransfer?.items ?? [])];
      const files = items.filter((item) => !item.webkitGetAsEntry()?.isDirectory);
      if (files.length < items.length) tell(U.noFolders, null, true);
      queue.add(files.flatMap((item) => item.getAsFile() ?? []));
    };
    const listening = new AbortController();
    for (const type of ["dragover", "dragleave", "drop"] as const)
      addEventListener(type, handle, { signal: listening.signal });
    return () => listening.abort();
  }, [queue]);
  return isOver;
}

/** Keeps a phone from locking, which would suspend the upload, and warns before the page is closed. */
function useKeepAwake(isBusy: boolean) {
  useLayoutEffect(() => {
    if (!isBusy) return;
    let lock: Promise<WakeLockSentinel | null> | undefined;
    const acquire = () => {
      lock = navigator.wakeLock?.request("screen").catch(() => null);
    };
    const listening = new AbortController();
    const { signal } = listening;
    acquire();
    // Browsers release the lock when the page is hidden.
    document.addEventListener("visibilitychange", acquire, { signal });
    addEventListener("beforeunload", (event) => event.preventDefault(), { signal });
    return () => {
      listening.abort();
      void lock?.then((held) => held?.release());
    };
  }, [isBusy]);
}
