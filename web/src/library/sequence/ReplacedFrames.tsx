// The link to the frames that later uploads have replaced, if there are any.

import { useQuery } from "@tanstack/react-query";
import { usePermissions } from "../../access/permissions";
import { ApiError, BASE, encode, request } from "../../api/client";
import type { Video } from "../../api/types";
import { SEQUENCE as S } from "./strings";

export function ReplacedFrames({ video }: { video: Video }) {
  const path = `/videos/${encode(video.id)}/replaced-frames`;
  const { isSuccess, error } = useQuery({
    queryKey: ["replaced-frames", video.id, video.generation],
    queryFn: ({ signal }) => request<void>("GET", path, { query: { check: true }, signal }).then(() => true),
    enabled: usePermissions([video.project]).originals,
    retry: false,
  });
  // 404 means that there are none.
  if (error instanceof ApiError && error.status !== 404) return <p className="hint">{error.message}</p>;
  if (!isSuccess) return null;
  return (
    <p>
      <a className="button button-small" href={`${BASE}${path}`} download>
        {S.downloadReplaced}
      </a>
    </p>
  );
}
