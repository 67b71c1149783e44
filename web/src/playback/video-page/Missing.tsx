// In place of a video that does not exist, or was deleted. If it is in the trash, it can be taken back.

import { useState, type RefObject } from "react";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { listTrash, restoreVideo } from "../../library/trash/api";
import { messageOf } from "../../lib/errors";
import { ago } from "../../lib/format";
import { Link } from "../../lib/router";
import { notify } from "../../ui/notify";
import { unhide } from "../../lib/undoableDelete";
import { SHELL } from "../../app/strings";
import { VIDEO } from "./strings";
import { Icon } from "../../ui/Icon";
import { Notice } from "../../ui/states";

interface MissingProps {
  id: string;
  /** Its name, if the page showed it before. */
  name: string | null;
  heading: RefObject<HTMLHeadingElement | null>;
}

export default function Missing({ id, name: known, heading }: MissingProps) {
  const client = useQueryClient();
  const [busy, setBusy] = useState(false);
  // Fails for people who may not see it: then the page only says that the video is gone.
  const trash = useQuery({
    queryKey: ["trash"],
    queryFn: ({ signal }) => listTrash(signal),
    staleTime: 0,
    retry: false,
  });
  const trashed = trash.data?.items.find((video) => video.id === id);
  const name = trashed?.filename ?? known;
  const restore = async () => {
    setBusy(true);
    try {
      await restoreVideo(id);
      unhide([id]);
      await client.invalidateQueries({ queryKey: ["video", id] });
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
    setBusy(false);
  };
  return (
    <Notice
      icon={name === null ? "search" : "trash"}
      title={name === null ? VIDEO.notFound : VIDEO.deletedTitle(name)}
      heading={heading}
    >
      <p>
        {trashed
          ? (trashed.held_because ?? VIDEO.trashed(trashed.deleted_by, ago(trashed.deleted_at, Date.now())))
          : name === null
            ? VIDEO.notFoundHint
            : VIDEO.deletedHint}
      </p>
      {trashed && (
        <button
          className="button button-primary"
          type="button"
          disabled={busy}
          onClick={() => void restore()}
        >
          <Icon name="retry" />
          {VIDEO.restore}
        </button>
      )}
      <Link className="button" to="/">
        {SHELL.toLibrary}
      </Link>
    </Notice>
  );
}
