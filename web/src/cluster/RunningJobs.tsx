// The jobs that a node is running, each linked to its video.

import type { Node } from "../api/types";
import { percent } from "../lib/format";
import { Link } from "../lib/router";
import { jobName } from "../render/strings";
import { NODES } from "./strings";

export function RunningJobs({ node }: { node: Node }) {
  const { running_jobs: jobs, hidden_jobs: hidden } = node;
  if (jobs.length + hidden === 0) return null;

  return (
    <ul className="node-jobs" aria-label={NODES.runningOn(node.name)}>
      {jobs.map((job) => (
        <li key={job.id}>
          <Link to={`/videos/${job.video}`}>{job.filename}</Link>
          <span className="hint numeric">
            {jobName(job)} · {percent(job.progress_permille)}
          </span>
        </li>
      ))}
      {hidden > 0 && <li className="hint">{NODES.hiddenJobs(hidden)}</li>}
    </ul>
  );
}
