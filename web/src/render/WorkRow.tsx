// The work on one video: one bar, what to do about it, and its jobs when it is unfolded.

import { useState } from "react";
import { useCancelJobs, usePrioritiseJob, useRetryJobs } from "./queries";
import type { Priority } from "../api/types";
import { isRetryable, useCanChangeJobs } from "./JobActions";
import { JobReason } from "./JobReason";
import { JobRow } from "./JobRow";
import { PriorityTag } from "./PriorityTag";
import { ProgressBar } from "../ui/ProgressBar";
import { JobChip } from "../ui/StateChip";
import { span } from "../lib/format";
import { Link } from "../lib/router";
import { notify } from "../ui/notify";
import { JOBS, jobName } from "./strings";
import { ActionMenu } from "../ui/menus/ActionMenu";
import { Icon } from "../ui/Icon";
import type { Group } from "./groups";

const PRIORITIES: readonly Priority[] = ["high", "normal", "low"];

export function WorkRow({ group }: { group: Group }) {
  const [isOpen, setOpen] = useState(false);
  const { video, filename, jobs, state, permille, done, explained, nodes, secondsLeft } = group;
  const first = jobs.find((job) => job.state === state);
  const isActive = state === "running" || state === "waiting";
  const facts = [
    jobs.length > 1 ? JOBS.parts(done, jobs.length) : jobs[0] && jobName(jobs[0]),
    secondsLeft !== null && JOBS.left(span(secondsLeft)),
    nodes.length > 0 && JOBS.on(nodes),
  ];
  return (
    <>
      <div className="work-head">
        <button
          className="icon-button"
          type="button"
          aria-expanded={isOpen}
          aria-label={JOBS.showParts(filename)}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name="chevronRight" className={isOpen ? "quarter" : ""} />
        </button>
        <span className="work-name">
          <Link to={`/videos/${video}`}>{filename}</Link>
          {first && <PriorityTag job={first} />}
        </span>
        <span className="work-facts hint numeric">{facts.filter(Boolean).join(" · ")}</span>
        <JobChip state={state} permille={permille} />
        <span className="work-actions">
          <Actions group={group} />
        </span>
      </div>
      {isActive && <ProgressBar permille={permille} label={JOBS.progress(filename)} />}
      {!isOpen && explained && <JobReason job={explained} />}
      {isOpen && (
        <ul className="jobs">
          {jobs.map((job) => (
            <JobRow key={job.id} job={job} />
          ))}
        </ul>
      )}
    </>
  );
}

function Actions({ group: { filename, jobs } }: { group: Group }) {
  const retry = useRetryJobs();
  const cancel = useCancelJobs();
  const prioritise = usePrioritiseJob();
  const onError = (error: Error) => notify(error.message, { tone: "bad" });
  const retryable = jobs.filter(isRetryable);
  const open = jobs.filter(
    ({ state, on_demand }) => !on_demand && (state === "waiting" || state === "running"),
  );
  const [next] = open;
  if (!useCanChangeJobs()) return null;
  return (
    <>
      {retryable.length > 0 && (
        <button
          className="button button-small"
          type="button"
          disabled={retry.isPending}
          aria-label={JOBS.retryVideo(filename)}
          onClick={() =>
            retry.mutate(
              retryable.map(({ id }) => id),
              { onError },
            )
          }
        >
          <Icon name="retry" />
          {JOBS.retry}
        </button>
      )}
      {next && (
        <ActionMenu
          label={JOBS.moreVideo(filename)}
          text=""
          icon="dots"
          down
          items={[
            ...PRIORITIES.filter((priority) => priority !== next.priority).map((priority) => ({
              key: priority,
              name: JOBS.priorities[priority],
              note: JOBS.priorityNotes[priority],
              run: () =>
                prioritise.mutate(
                  { id: next.id, priority },
                  { onSuccess: () => notify(JOBS.prioritised(filename, priority)), onError },
                ),
            })),
            {
              key: "cancel",
              name: JOBS.cancel,
              note: JOBS.cancelNote,
              run: () =>
                cancel.mutate(
                  open.map(({ id }) => id),
                  { onError },
                ),
            },
          ]}
        />
      )}
    </>
  );
}
