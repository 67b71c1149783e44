// The files that arrived through an upload link, behind a summary line.

import "../../review/links/share.css";
import type { ReactNode } from "react";
import { dayAndTime } from "../../lib/format";
import { Link } from "../../lib/router";
import type { UploadLink } from "./api";

export function ReceivedFiles({ link, children }: { link: UploadLink; children: ReactNode }) {
  if (link.recent_files.length === 0) return null;
  return (
    <details className="share-visits">
      <summary>{children}</summary>
      <ul>
        {link.recent_files.map(({ video_id, filename, created_at }) => (
          <li key={video_id}>
            <Link to={`/videos/${video_id}`}>{filename}</Link>
            <span className="hint numeric">{dayAndTime(created_at)}</span>
          </li>
        ))}
      </ul>
    </details>
  );
}
