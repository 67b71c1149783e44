// Why a video failed, with a button for editors to retry it.

import { useHasLevel } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { ManualLink } from "../../manual/ManualLink";
import { useJobs, useRetryJobs } from "../../render/queries";
import { Icon } from "../../ui/Icon";
import { VIDEO } from "./strings";

export default function FailureNote({ video }: { video: Video }) {
  const jobs = useJobs({ video: video.id });
  const retry = useRetryJobs();
  const canRetry = useHasLevel(video.project, "editor");
  const failed = (jobs.data?.pages.flatMap((page) => page.items) ?? []).filter(
    ({ state }) => state === "failed",
  );
  const { error } = video;
  return (
    <div className="stage-note stage-note-bad" role="alert">
      <Icon name="alert" />
      <p className="stage-note-title">{error?.message ?? VIDEO.renderFailed}</p>
      <ManualLink page="docs/reference/errors.md" anchor={error?.code ?? "failed-jobs"} />
      {error?.detail && (
        <details>
          <summary>{VIDEO.technicalDetails}</summary>
          <pre tabIndex={0}>{error.detail}</pre>
        </details>
      )}
      {error?.retryable ? (
        canRetry && (
          <button
            className="button"
            type="button"
            disabled={failed.length === 0 || retry.isPending}
            onClick={() => retry.mutate(failed.map(({ id }) => id))}
          >
            <Icon name="retry" />
            {retry.isPending ? VIDEO.retrying : VIDEO.retry}
          </button>
        )
      ) : (
        <p className="hint">{VIDEO.notRetryable}</p>
      )}
      {retry.isError && <p className="bad">{retry.error.message}</p>}
    </div>
  );
}
