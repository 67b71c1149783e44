// The link to a subclip's file, or the reason why the user can't download it.

import type { Permissions } from "../../access/permissions";
import type { Clip } from "../../api/types";
import { bytes } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { OUTPUT } from "../formats/strings";
import { clipUrl } from "./api";
import { SUBCLIPS } from "./strings";

interface DownloadLinkProps {
  clip: Clip;
  can: Permissions;
  className: string;
  tabIndex?: number;
}

export function DownloadLink({ clip, can, ...link }: DownloadLinkProps) {
  const { id, name, status, size_bytes, original_quality } = clip;
  if (status !== "ready") return null;
  if (clip.needs_original_permission && !can.originals)
    return (
      <span className="format-note">
        <span className="hint">
          {OUTPUT.needsOriginals} {can.edit && SUBCLIPS.createYourOwn}
        </span>
      </span>
    );
  if (!can.download) return null;

  // The frames of an image sequence are archived while they download, so their size is unknown.
  const isZip = original_quality && size_bytes === null;
  return (
    <a
      {...link}
      href={clipUrl(id)}
      download
      aria-label={isZip ? SUBCLIPS.downloadFrames(name) : SUBCLIPS.downloadLabel(name, size_bytes)}
    >
      <Icon name="download" />
      {isZip ? "ZIP" : size_bytes === null ? SUBCLIPS.download : bytes(size_bytes)}
    </a>
  );
}
