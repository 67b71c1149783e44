// The upload page: choose or drop files, and follow their progress.

import "./upload.css";
import { useEffect, useState } from "react";
import { useMe } from "../access/api";
import { hasRole } from "../access/projectRole";
import { ACCESS } from "../access/strings";
import { Link } from "../lib/router";
import { ProgressBar } from "../ui/ProgressBar";
import { bytes, percent } from "../lib/format";
import { usePageTitle } from "../lib/hooks";
import { UPLOAD } from "./strings";
import { Icon } from "../ui/Icon";
import { takeFiles } from "./dropped";
import { DestinationDialog } from "./DestinationDialog";
import { removeIngests, useIngests } from "./ingest/store";
import { NoProject, NotAllowed } from "./NotAllowed";
import { PickButton } from "./PickButton";
import { ProjectPicker } from "./ProjectPicker";
import { totalOf } from "./queue/progress";
import {
  clearDone,
  discard,
  findUnfinished,
  unfinishedCards,
  resumeWith,
  useQueue,
  type Unfinished,
} from "./queue/queue";
import { SessionList } from "./SessionList";
import { useSkipped } from "./skipped";
import { useTargetNode } from "./queue/targetNode";
import { uploadTarget } from "./project";

export default function Upload() {
  const heading = usePageTitle(UPLOAD.title);
  const { sessions, unfinished } = useQueue();
  useEffect(() => {
    void findUnfinished();
  }, []);
  const hasSkipped = useSkipped().size > 0;
  const ingests = useIngests();
  const clearFinished = () => {
    const openCards = unfinishedCards(sessions);
    removeIngests(({ phase, outline }) => phase === "queued" && !openCards.has(outline?.card));
    clearDone();
  };
  const { open, all } = totalOf(sessions);
  const me = useMe().data;
  const title = (
    <h1 ref={heading} tabIndex={-1}>
      {UPLOAD.title}
    </h1>
  );
  if (!hasRole(me, "editor") && sessions.length === 0) {
    return (
      <section className="upload">
        {title}
        {hasRole(me, "viewer") ? <NotAllowed /> : <NoProject />}
      </section>
    );
  }
  return (
    <section className="upload">
      {title}
      <ProjectPicker />
      <DestinationDialog />
      <FirstFrameField />
      <DropZone isSmall={sessions.length > 0} />
      <label className="upload-separate">
        <input
          type="checkbox"
          defaultChecked={!uploadTarget.findsSequences}
          onChange={(event) => {
            uploadTarget.findsSequences = !event.currentTarget.checked;
          }}
        />
        {UPLOAD.separate}
      </label>
      <TargetNodeNote />
      <p className="hint">
        <Link to="/upload-links">{ACCESS.requestFiles}</Link>
      </p>
      {unfinished.length > 0 && (
        <div className="upload-list">
          <h2>{UPLOAD.unfinished}</h2>
          <p className="hint">{UPLOAD.unfinishedHint}</p>
          <ul>
            {unfinished.map((each) => (
              <UnfinishedRow key={each.key} unfinished={each} />
            ))}
          </ul>
        </div>
      )}
      {(sessions.length > 0 || ingests.length > 0 || hasSkipped) && (
        <div className="upload-list">
          <div className="upload-list-head">
            <h2>{open > 0 ? UPLOAD.uploading(all - open + 1, all) : UPLOAD.uploads}</h2>
            {(sessions.some(({ phase }) => phase === "done") ||
              (sessions.length === 0 && ingests.some(({ phase }) => phase === "queued"))) && (
              <button className="link" type="button" onClick={clearFinished}>
                {UPLOAD.clearDone}
              </button>
            )}
          </div>
          <SessionList sessions={sessions} showsDone />
        </div>
      )}
    </section>
  );
}

function FirstFrameField() {
  useEffect(
    () => () => {
      uploadTarget.firstFrame = 0;
    },
    [],
  );
  return (
    <label className="upload-first-frame">
      {UPLOAD.firstFrame}
      <input
        className="text-field"
        type="number"
        onInput={(event) => {
          uploadTarget.firstFrame = Number(event.currentTarget.value);
        }}
      />
    </label>
  );
}

/** The node that receives the uploads, with its latency and free space. */
function TargetNodeNote() {
  const node = useTargetNode();
  if (!node) return <p className="hint upload-place" />;
  const facts = [
    UPLOAD.target(node.name, node.site),
    node.roundTripMs !== null && UPLOAD.roundTrip(node.roundTripMs),
    node.freeBytes !== null && UPLOAD.free(bytes(node.freeBytes)),
  ];
  return <p className="hint upload-place numeric">{facts.filter(Boolean).join(" · ")}</p>;
}

/** Small once there are uploads, so that these are in view. */
function DropZone({ isSmall }: { isSmall: boolean }) {
  return (
    <div className="drop-zone" data-small={isSmall}>
      <label className="drop">
        <input
          className="sr-only"
          type="file"
          multiple
          data-testid="file-picker"
          onChange={(event) => {
            void takeFiles([...(event.target.files ?? [])]);
            event.target.value = "";
          }}
        />
        <Icon name="upload" />
        <span className="drop-title">{UPLOAD.drop}</span>
        <span className="hint">{UPLOAD.dropHint}</span>
        <span className="button button-primary" aria-hidden="true">
          {UPLOAD.choose}
        </span>
      </label>
      <PickButton className="button" isFolder />
    </div>
  );
}

function UnfinishedRow({ unfinished }: { unfinished: Unfinished }) {
  const [isOtherFile, setOtherFile] = useState(false);
  const { filename, sizeBytes, offsetBytes } = unfinished;
  const uploaded = sizeBytes > 0 ? Math.floor(((offsetBytes ?? 0) * 1000) / sizeBytes) : 0;
  return (
    <li className="upload-row">
      <div className="upload-name">
        <span>{filename}</span>
        <span className="hint numeric">{bytes(sizeBytes)}</span>
      </div>
      <ProgressBar permille={uploaded} tone="idle" label={UPLOAD.progress(filename)} />
      <div className="upload-foot">
        <span className={isOtherFile ? "bad" : "hint"} role="status">
          {isOtherFile
            ? UPLOAD.otherFile(filename, bytes(sizeBytes))
            : offsetBytes === null
              ? UPLOAD.checkingProgress
              : UPLOAD.stored(percent(uploaded))}
        </span>
        <span className="upload-actions">
          <label className="button button-small">
            <input
              className="sr-only"
              type="file"
              onChange={(event) => {
                const [file] = event.target.files ?? [];
                event.target.value = "";
                if (file) void resumeWith(unfinished, file).then((same) => setOtherFile(!same));
              }}
            />
            {UPLOAD.chooseAgain}
          </label>
          <button
            className="button button-small button-quiet"
            type="button"
            onClick={() => void discard(unfinished)}
          >
            {UPLOAD.discard}
          </button>
        </span>
      </div>
    </li>
  );
}
