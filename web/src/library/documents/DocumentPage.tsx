// The page of a document. It offers a download and no preview, so that the file never runs in this site.

import "./document.css";
import { useState, type RefObject } from "react";
import { usePermissions } from "../../access/permissions";
import type { Video } from "../../api/types";
import { PageBar } from "../../app/pageBar";
import { useShown } from "../../app/shown";
import { bytes } from "../../lib/format";
import { navigate } from "../../lib/router";
import { Name } from "../../playback/video-page/Name";
import { Neighbours } from "../../playback/video-page/Neighbours";
import { VIDEO } from "../../playback/video-page/strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Icon } from "../../ui/Icon";
import { ArchiveChip, VideoChip } from "../../ui/StateChip";
import { OriginalLink } from "../downloads/OriginalLink";
import { hasOriginal } from "../parts";
import { deleteVideos } from "../trash/deleteVideos";
import { FACTS } from "../video-info/factStrings";
import Info from "../video-info/Info";

interface DocumentPageProps {
  video: Video;
  heading: RefObject<HTMLHeadingElement | null>;
}

export default function DocumentPage({ video, heading }: DocumentPageProps) {
  const { id, filename } = video;
  const [renaming, setRenaming] = useState(false);
  const can = usePermissions([video.project]);
  useShown("video");
  const remove = () => {
    deleteVideos([id], filename, can, () => navigate(`/videos/${id}`));
    navigate("/");
  };
  const actions = [
    { key: "rename", name: VIDEO.rename, run: () => setRenaming(true) },
    { key: "delete", name: VIDEO.delete, run: remove },
  ];
  return (
    <article className="document">
      <PageBar>
        <Name video={video} heading={heading} editing={renaming} onEdit={setRenaming} />
        <span className="page-bar-space" />
        <Neighbours video={id} />
        {can.edit && <ActionMenu label={VIDEO.more} text="" icon="dots" down items={actions} />}
      </PageBar>
      <div className="document-file">
        <Icon name="file" />
        <p>
          <strong>{filename}</strong>
          <span className="hint numeric">{bytes(video.size_bytes)}</span>
          {!can.originals && <span className="hint">{FACTS.noDownload}</span>}
        </p>
        {video.status !== "kept" && <VideoChip video={video} />}
        <ArchiveChip archive={video.archive} />
        {can.originals && hasOriginal(video) && !video.archive?.is_cold && (
          <OriginalLink className="button button-primary" id={id} download={filename}>
            <Icon name="download" />
            {VIDEO.download}
          </OriginalLink>
        )}
      </div>
      <Info video={video} />
    </article>
  );
}
