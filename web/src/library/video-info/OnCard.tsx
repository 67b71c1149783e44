// A video's place on its card, with the other parts and the sidecar files of the same recording.

import { useQuery } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import type { CardFile, Video } from "../../api/types";
import { OriginalLink } from "../downloads/OriginalLink";
import { PathLink } from "../folders/PathLink";
import { bytes } from "../../lib/format";
import { Link } from "../../lib/router";
import { LiveCardLine } from "../../render/estimates/CardLine";
import { CARD } from "./cardStrings";
import { cardQuery } from "../originals/api";
import { CardSafety } from "../originals/CardSafety";
import { filesOf } from "../parts";

export function OnCard({ video, place }: { video: Video; place: Video["cards"][number] }) {
  const { data } = useQuery(cardQuery(place.card));
  const canUpload = useHasLevel(video.project, "editor");
  const recording = data?.recordings.find(({ parts }) => parts.some(({ path }) => path === place.path));
  const parts = recording?.parts ?? [];
  // The video's own files are listed with its facts.
  const isOwn = ({ id }: CardFile) => filesOf(video).some((file) => file.id === id);
  const sidecars = (recording?.sidecars ?? []).filter((file) => !isOwn(file));
  const index = parts.findIndex(({ path }) => path === place.path);
  return (
    <div className="on-card">
      <Link to={`/?card=${encodeURIComponent(place.card)}`}>{place.name}</Link>/
      <PathLink card={place.card} path={place.path} />
      <LiveCardLine card={place.card} canEdit={canUpload} />
      {canUpload && <CardSafety id={place.card} isBrief />}
      {!parts.every(isOwn) && (
        <div>
          {CARD.part(index + 1, parts.length)}
          {parts.map(
            (file) =>
              file.id !== null &&
              !isOwn(file) && (
                <span key={file.path}>
                  {" "}
                  <Link to={`/videos/${file.id}`}>{nameOf(file.path)}</Link>
                </span>
              ),
          )}
        </div>
      )}
      {sidecars.map((file) => (
        <Sidecar key={file.path} file={file} isCold={Boolean(video.archive?.is_cold)} />
      ))}
    </div>
  );
}

function Sidecar({ file: { id, path, size_bytes, status }, isCold }: { file: CardFile; isCold: boolean }) {
  return (
    <div>
      {id === null || (isCold && (!status || status === "kept")) ? (
        nameOf(path)
      ) : status && status !== "kept" ? (
        <Link to={`/videos/${id}`}>{nameOf(path)}</Link>
      ) : (
        <OriginalLink id={id} download={nameOf(path)}>
          {nameOf(path)}
        </OriginalLink>
      )}{" "}
      <span className="hint">{bytes(size_bytes)}</span>
    </div>
  );
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
