// The breadcrumb and the subfolders above the videos.

import "./folders.css";
import { useLayoutEffect, useRef, useState, type MouseEvent } from "react";
import { grouped } from "../../lib/format";
import { isPlainClick, Link } from "../../lib/router";
import { Icon } from "../../ui/Icon";
import { useDrop, type Drop } from "../sidebar/drag";
import { LIBRARY } from "../strings";
import { FOLDERS as F } from "./strings";

/** Number of subfolders that are shown at first. Some cameras create one for each clip. */
const SHOWN_MAX = 12;

interface Subfolder {
  name: string;
  to: string;
  videos: number;
  isCameraCard?: boolean;
  drops?: readonly Drop[];
}

interface FolderLinksProps {
  /** From the top folder to the open one. */
  crumbs: readonly { name: string; to: string }[];
  /** `undefined` while they load. */
  subfolders: readonly Subfolder[] | undefined;
  isTop: boolean;
  /** Set if loading has failed. */
  onRetry: (() => void) | null;
}

type OnClick = (event: MouseEvent) => void;

export function FolderLinks({ crumbs, subfolders, isTop, onRetry }: FolderLinksProps) {
  // The link that opens a folder is removed, so the keyboard continues from the breadcrumb.
  const current = useRef<HTMLSpanElement>(null);
  const isOpening = useRef(false);
  useLayoutEffect(() => {
    if (isOpening.current) current.current?.focus({ preventScroll: true });
    isOpening.current = false;
  });
  const onClick: OnClick = (event) => {
    isOpening.current = isPlainClick(event);
  };

  // A top folder without subfolders needs no breadcrumb, but one that is shown stays while they load.
  if (isTop && !onRetry && (subfolders ? subfolders.length === 0 : !current.current)) return null;
  return (
    <nav className="folders" aria-label={F.label}>
      {/* A top folder's breadcrumb would only repeat the heading. */}
      <ol className={isTop ? "sr-only" : "folder-crumbs"}>
        {crumbs.slice(0, -1).map(({ name, to }) => (
          <li key={to}>
            <Link to={to} onClick={onClick}>
              {name}
            </Link>
            <Icon name="chevronRight" />
          </li>
        ))}
        <li>
          <span ref={current} tabIndex={-1} aria-current="page">
            {crumbs.at(-1)?.name ?? "…"}
          </span>
        </li>
      </ol>
      {subfolders && subfolders.length > 0 && (
        <Tiles key={crumbs.at(-1)?.to} all={subfolders} onClick={onClick} />
      )}
      {onRetry && (
        <p role="alert">
          {F.loadFailed}{" "}
          <button className="link" type="button" onClick={onRetry}>
            {LIBRARY.tryAgain}
          </button>
        </p>
      )}
    </nav>
  );
}

function Tiles({ all, onClick }: { all: readonly Subfolder[]; onClick: OnClick }) {
  const [showsAll, setShowsAll] = useState(false);
  return (
    <>
      <ul className="folder-tiles">
        {(showsAll ? all : all.slice(0, SHOWN_MAX)).map((folder) => (
          <Tile key={folder.to} {...folder} onClick={onClick} />
        ))}
      </ul>
      {all.length > SHOWN_MAX && (
        <button className="link" type="button" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? F.showFewer : F.showAll}
        </button>
      )}
    </>
  );
}

function Tile({ name, to, videos, isCameraCard, drops = [], onClick }: Subfolder & { onClick: OnClick }) {
  const { isOver, handlers } = useDrop(drops);
  return (
    <li>
      <Link className={isOver ? "place-over" : ""} to={to} onClick={onClick} {...handlers}>
        <Icon name={isCameraCard ? "card" : "folder"} />
        <span>{name}</span> <span className="hint numeric">{grouped(videos)}</span>
      </Link>
    </li>
  );
}
