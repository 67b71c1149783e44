// Says in the upload list whether a subtitle file is valid, and was attached to a video.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../api/client";
import { useUnattached } from "../upload/useUnattached";
import { TRANSCRIPT as T } from "./strings";

export function UploadNote({ id }: { id: string }) {
  const { data, isFetchedAfterMount } = useUnattached();
  // This request fails with the line number if the file is invalid.
  const check = useQuery({
    queryKey: ["subtitle-file-check", id],
    queryFn: ({ signal }) => request("GET", `/videos/${encode(id)}/subtitles`, { signal }),
    staleTime: Infinity,
  });
  if (check.error)
    return (
      <span className="bad" role="alert">
        {check.error.message}
      </span>
    );
  const reason = data?.items.find((file) => file.id === id)?.reason;
  return (
    <span className={reason ? "warn" : "hint"} role="status">
      {data && isFetchedAfterMount && check.isSuccess && (reason ? `${reason} ${T.attachHint}` : T.attached)}
    </span>
  );
}
