// The tree of bins in the column of places. Videos and bins can be dragged onto a bin.

import { useId, useRef, useState, type RefObject } from "react";
import { useMe } from "../../access/api";
import { hasRole } from "../../access/projectRole";
import { BINS as B } from "./strings";
import { SIDEBAR as P } from "../sidebar/strings";
import { Icon } from "../../ui/Icon";
import { BinMenu } from "./BinMenu";
import { targetsOf, type PlacedBin } from "./binTree";
import { DRAGGED_BIN, DRAGGED_VIDEOS, useDrop } from "../sidebar/drag";
import { useNameField } from "../sidebar/useNameField";
import { PlaceLink } from "../sidebar/SidebarLink";
import { useBinActions, useBins } from "./useBins";

interface BinsProps {
  /** The address of the current view. */
  here: string;
  /** The bin by which the library is filtered. */
  chosen: string | null;
  /** The project of new bins at the top. */
  project: string | null;
  isLoaded: boolean;
  urlOfBin: (bin: string) => string;
  onChoose: (bin: string | null) => void;
  /** Gets the ids of videos that are dropped on a bin. */
  onVideos: (ids: readonly string[], bin: PlacedBin) => void;
}

export function Bins(props: BinsProps) {
  const { project, isLoaded } = props;
  const { tree, all } = useBins();
  const { create, move } = useBinActions();
  const canCreate = hasRole(useMe().data, "editor", project);
  const opener = useRef<HTMLButtonElement>(null);
  const creating = useNameField(B.name, opener, (name) => create({ name, ...(project && { project }) }));
  const folded = useFolded();
  const dragged = useRef<PlacedBin | null>(null);
  const { isOver, handlers } = useDrop([
    {
      type: DRAGGED_BIN,
      isAllowed: () => Boolean(dragged.current?.parent),
      onDrop: () => dragged.current && void move(dragged.current, null),
    },
  ]);
  if (!canCreate && tree.length === 0) return null;
  return (
    <>
      <div className={isOver ? "places-head place-over" : "places-head"} {...handlers}>
        <h2>{P.bins}</h2>
        {canCreate && (
          <button
            ref={opener}
            className="icon-button"
            type="button"
            aria-label={B.new}
            title={B.new}
            onClick={() => creating.open()}
          >
            <Icon name="plus" />
          </button>
        )}
      </div>
      {tree.length > 0 && (
        <ul>
          {tree.map((bin) => (
            <Row key={bin.id} {...props} bin={bin} all={all} folded={folded} dragged={dragged} />
          ))}
        </ul>
      )}
      {creating.field}
      {tree.length === 0 && !creating.field && isLoaded && <p className="hint">{P.noBins}</p>}
    </>
  );
}

interface RowProps extends BinsProps {
  bin: PlacedBin;
  all: readonly PlacedBin[];
  folded: Folded;
  /** The bin that is being dragged. */
  dragged: RefObject<PlacedBin | null>;
}

function Row({ bin, ...props }: RowProps) {
  const { all, here, chosen, folded, dragged, urlOfBin, onChoose, onVideos } = props;
  const { create, rename, move } = useBinActions();
  const menu = useRef<HTMLButtonElement>(null);
  const list = useId();
  const canEdit = hasRole(useMe().data, "editor", bin.project);
  const isOpen = !folded.has(bin.id);
  const renaming = useNameField(B.name, menu, (name) => rename(bin, name));
  const creating = useNameField(B.name, menu, (name) => create({ name, parent: bin.id }));
  return (
    <li>
      <div className="bin-row">
        {renaming.field ?? (
          <PlaceLink
            to={urlOfBin(bin.id)}
            here={here}
            icon="folder"
            name={bin.name}
            title={bin.path}
            videos={bin.videos}
            onDragStart={({ dataTransfer }) => {
              dragged.current = bin;
              dataTransfer.setData(DRAGGED_BIN, bin.id);
            }}
            // A bin that is dragged here from another window must not be taken for this one.
            onDragEnd={() => {
              dragged.current = null;
            }}
            drops={
              canEdit
                ? [
                    { type: DRAGGED_VIDEOS, onDrop: (ids) => onVideos(ids.split(","), bin) },
                    {
                      type: DRAGGED_BIN,
                      isAllowed: () =>
                        dragged.current !== null && targetsOf(dragged.current, all).includes(bin),
                      onDrop: () => dragged.current && void move(dragged.current, bin),
                    },
                  ]
                : []
            }
          />
        )}
        {bin.inner.length > 0 && (
          <button
            className="bin-fold"
            type="button"
            aria-label={B.inside(bin.path)}
            aria-expanded={isOpen}
            aria-controls={isOpen ? list : undefined}
            onClick={() => folded.set(bin.id, isOpen)}
          >
            <Icon name={isOpen ? "chevronDown" : "chevronRight"} />
          </button>
        )}
        {canEdit && (
          <BinMenu
            bin={bin}
            all={all}
            buttonRef={menu}
            chosen={chosen}
            onChoose={onChoose}
            onName={(what) => {
              if (what === "rename") return renaming.open(bin.name);
              creating.open();
              folded.set(bin.id, false);
            }}
          />
        )}
      </div>
      {isOpen && bin.inner.length > 0 && (
        <ul id={list} aria-label={B.inside(bin.path)}>
          {bin.inner.map((inner) => (
            <Row key={inner.id} {...props} bin={inner} />
          ))}
        </ul>
      )}
      {creating.field}
    </li>
  );
}

interface Folded {
  has: (bin: string) => boolean;
  set: (bin: string, isFolded: boolean) => void;
}

const FOLDED_KEY = "reelmesh-folded-bins";

/** The folded bins, kept until the tab is closed. */
function useFolded(): Folded {
  const [folded, setFolded] = useState<ReadonlySet<string>>(() => {
    try {
      return new Set(sessionStorage.getItem(FOLDED_KEY)?.split(","));
    } catch {
      // Storage is blocked.
      return new Set();
    }
  });
  return {
    has: (bin) => folded.has(bin),
    set(bin, isFolded) {
      const next = new Set(folded);
      if (isFolded) next.add(bin);
      else next.delete(bin);
      setFolded(next);
      try {
        sessionStorage.setItem(FOLDED_KEY, [...next].join(","));
      } catch {
        // Storage is blocked: they are folded until the page is loaded again.
      }
    },
  };
}
