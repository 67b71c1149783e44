// The library, a project or a folder without any videos.

import { useMe } from "../access/api";
import { FirstRun } from "../access/first-run/FirstRun";
import { ApiError } from "../api/client";
import { Icon } from "../ui/Icon";
import { Notice } from "../ui/states";
import { NoProject } from "../upload/NotAllowed";
import { PickButton } from "../upload/PickButton";
import { UPLOAD } from "../upload/strings";
import { hasRole } from "../access/projectRole";
import { useFolder } from "./folders/queries";
import { FOLDERS } from "./folders/strings";

export default function EmptyLibrary({ project, folder }: { project: string | null; folder: string | null }) {
  const me = useMe().data;
  const { error } = useFolder(folder && project, folder);
  if (!hasRole(me, "viewer")) return <NoProject />;
  if (!hasRole(me, "viewer", project) || (error instanceof ApiError && error.status === 404)) {
    return (
      <Notice icon="folder" title={FOLDERS.notFound}>
        <p>{FOLDERS.notFoundHint}</p>
      </Notice>
    );
  }
  if (!hasRole(me, "editor", project)) {
    return (
      <Notice icon="film" title={UPLOAD.noVideos}>
        <p>{UPLOAD.noVideosHint}</p>
      </Notice>
    );
  }
  return (
    <>
      {!project && me && (me.is_admin || !me.has_people) && <FirstRun me={me} />}
      <div className="empty">
        <Icon name="upload" />
        <h2>{project ? UPLOAD.noVideos : UPLOAD.first}</h2>
        <p>{UPLOAD.firstHint}</p>
        <div className="empty-actions">
          <PickButton className="button button-primary" />
          <PickButton className="button" isFolder />
        </div>
      </div>
    </>
  );
}
