// A link to a place of the library, on which something may be dropped.

import type { DragEvent } from "react";
import { grouped } from "../../lib/format";
import { Link } from "../../lib/router";
import { Icon, type IconName } from "../../ui/Icon";
import { useDrop, type Drop } from "./drag";

interface PlaceLinkProps {
  to: string;
  /** The address of the current view. */
  here: string;
  icon: IconName;
  name: string;
  title?: string;
  /** How many it has. */
  videos?: number | undefined;
  drops?: readonly Drop[];
  onDragStart?: (event: DragEvent) => void;
  onDragEnd?: () => void;
}

export function PlaceLink({
  to,
  here,
  icon,
  name,
  title = name,
  videos,
  drops = [],
  ...rest
}: PlaceLinkProps) {
  const { isOver, handlers } = useDrop(drops);
  return (
    <Link
      className={isOver ? "place place-over" : "place"}
      to={to}
      aria-current={to === here ? "page" : undefined}
      title={title}
      {...handlers}
      {...rest}
    >
      <Icon name={icon} />
      <span className="place-name">{name}</span>
      {videos !== undefined && <span className="hint numeric">{grouped(videos)}</span>}
    </Link>
  );
}
