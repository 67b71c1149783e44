// The library, a project or a folder without any videos.

import { useMe } from "../access/api";
import { Icon } from "../ui/Icon";
import { Notice } from "../ui/states";
import { NoProject } from "../upload/NotAllowed";
import { PickButton } from "../upload/PickButton";
import { UPLOAD } from "../upload/strings";
import { hasRole } from "../access/projectRole";

export default function EmptyLibrary({ project }: { project: string | null }) {
  const me = useMe().data;
  if (!hasRole(me, "viewer")) return <NoProject />;
  if (!hasRole(me, "editor", project)) {
    return (
      <Notice icon="film" title={UPLOAD.noVideos}>
        <p>{UPLOAD.noVideosHint}</p>
      </Notice>
    );
  }
  return (
    <div className="empty">
      <Icon name="upload" />
      <h2>{project ? UPLOAD.noVideos : UPLOAD.first}</h2>
      <p>{UPLOAD.firstHint}</p>
      <div className="empty-actions">
        <PickButton className="button button-primary" />
        <PickButton className="button" isFolder />
      </div>
    </div>
  );
}
