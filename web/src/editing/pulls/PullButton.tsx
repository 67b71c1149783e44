// The button that pulls the selected events of a timeline, or says why the user can't.

import { useId, useMemo, useState } from "react";
import { useMe, useProjects } from "../../access/api";
import { allowedIn } from "../../access/permissions";
import { Icon } from "../../ui/Icon";
import { LazyPullDialog } from "./LazyPullDialog";
import { PULL } from "./strings";
import { chosenVideos } from "../timeline-import/choices";
import type { OpenList } from "../timeline-import/lists";
import { readPullEvents } from "./timelineEvents";

export function PullButton({ list, handles, isOff }: { list: OpenList; handles: number; isOff: boolean }) {
  const { read, choices, file } = list;
  const me = useMe().data;
  const settings = useProjects().data?.items ?? [];
  const [isOpen, setOpen] = useState(false);
  const reason = useId();
  const videos = useMemo(() => [...chosenVideos(read?.lines ?? [], choices).values()], [read, choices]);
  // The node lists the events of other projects as missing.
  const allowed = videos.find(({ project_id }) => allowedIn([project_id], me, settings).originals);
  const isForbidden = videos.length > 0 && !allowed;
  return (
    <>
      <button
        className="button button-primary"
        type="button"
        title={PULL.hint}
        disabled={isOff || !allowed}
        aria-describedby={isForbidden ? reason : undefined}
        onClick={() => setOpen(true)}
      >
        <Icon name="pull" />
        {PULL.open}
      </button>
      {isForbidden && (
        <p className="cut-forbidden hint" id={reason}>
          {PULL.forbidden}
        </p>
      )}
      {isOpen && allowed && (
        <LazyPullDialog
          name={read?.title || file.name.replace(/\.[^.]+$/, "")}
          video={allowed.video_id}
          handles={handles}
          remarks={read?.remarks ?? []}
          loadSource={async () => ({ events: await readPullEvents(list) })}
          onClose={() => setOpen(false)}
        />
      )}
    </>
  );
}
