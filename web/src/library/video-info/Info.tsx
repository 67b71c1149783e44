// The tab with the rating, description, tags and bins, fields and the facts of the original. Storage and jobs are folded.

import { lazy, Suspense, useState, type SyntheticEvent } from "react";
import type { Job, Video } from "../../api/types";
import { useJobs } from "../../render/queries";
import { JobRow } from "../../render/JobRow";
import { useBins } from "../bins/useBins";
import { Link } from "../../lib/router";
import { Section as AudioPlayback } from "../../playback/audio-choice/Section";
import { VIDEO } from "../../playback/video-page/strings";
import { Section as StorageInfo } from "../../storage/Section";
import { Icon } from "../../ui/Icon";
import { useHasLevel } from "../../access/projectRole";
import { TypeAhead } from "../../ui/dialogs/TypeAhead";
import { SafetyWarning } from "../originals/Copies";
import { ReplacedFrames } from "../sequence/ReplacedFrames";
import { Facts, StorageFacts } from "./Facts";
import { FACTS } from "./factStrings";
import FailureNote from "../../playback/video-page/FailureNote";
import { WhoSees } from "../../access/projects/VideoAccess";
import { plainRemarks } from "../warnings";
import { Fields } from "../fields/Fields";
import { SequenceInfo } from "../sequence/SequenceInfo";
import { Description } from "./Description";
import { Dailies } from "./Dailies";

const LabelDialog = lazy(() => import("../tags/LabelDialog"));

export default function Info({ video }: { video: Video }) {
  const remarks = plainRemarks(video);
  return (
    <div className="panel-scroll info">
      {video.status === "failed" && video.hls_url !== null && <FailureNote video={video} />}
      {remarks.length > 0 && (
        <ul className="remarks" aria-label={VIDEO.notices}>
          {remarks.map((remark) => (
            <li key={remark}>
              <Icon name="info" />
              {remark}
            </li>
          ))}
        </ul>
      )}
      <Description video={video} />
      <Labels video={video} />
      <Fields video={video} />
      {video.sequence && <SequenceInfo video={video} sequence={video.sequence} />}
      <Facts video={video} />
      <AudioPlayback video={video} />
      <WhoSees video={video} />
      <Dailies video={video} />
      <StorageAndJobs video={video} />
    </div>
  );
}

/** It lasts from one video to the next. */
let wasOpen = false;

/** Its requests are made only while it is open. */
function StorageAndJobs({ video }: { video: Video }) {
  const [isOpen, setOpen] = useState(wasOpen);
  const onToggle = ({ currentTarget }: SyntheticEvent<HTMLDetailsElement>) => {
    wasOpen = currentTarget.open;
    setOpen(wasOpen);
  };
  return (
    <details className="info-more" open={isOpen} onToggle={onToggle}>
      <summary>
        {FACTS.storageAndJobs} {!isOpen && <SafetyWarning video={video} />}
      </summary>
      {isOpen && (
        <div className="info">
          <StorageFacts video={video} />
          {video.sequence && !video.in_place && <ReplacedFrames video={video} />}
          <StorageInfo video={video} />
          <Jobs video={video} />
        </div>
      )}
    </details>
  );
}

/** Tags and bins, with links to the library filtered by them. */
function Labels({ video }: { video: Video }) {
  const [dialogOpen, setDialogOpen] = useState(false);
  // Only for the names of bins: most videos are in none.
  const bins = useBins(video.bins.length > 0).all;
  const canEdit = useHasLevel(video.project, "editor");
  if (!canEdit && video.bins.length + video.tags.length === 0) return null;
  return (
    <div className="video-labels">
      {bins
        .filter(({ id }) => video.bins.includes(id))
        .map(({ id, path }) => (
          <Link key={id} className="label" to={`/?bin=${encodeURIComponent(id)}`}>
            <Icon name="folder" />
            {path}
          </Link>
        ))}
      {video.tags.map((tag) => (
        <Link key={tag} className="label" to={`/?tag=${encodeURIComponent(tag)}`}>
          <Icon name="tag" />
          {tag}
        </Link>
      ))}
      {canEdit && (
        <button
          className="button button-small button-quiet"
          type="button"
          disabled={video.waiting_to_sync}
          onClick={() => setDialogOpen(true)}
        >
          <Icon name="plus" />
          {VIDEO.labels}
        </button>
      )}
      {dialogOpen && (
        <Suspense fallback={<TypeAhead onClose={() => setDialogOpen(false)} />}>
          <LabelDialog videos={[video]} onClose={() => setDialogOpen(false)} />
        </Suspense>
      )}
    </div>
  );
}

function Jobs({ video }: { video: Video }) {
  const query = useJobs({ video: video.id });
  const jobs = query.data?.pages.flatMap((page) => page.items) ?? [];
  const total = query.data?.pages.at(-1)?.total ?? jobs.length;
  if (jobs.length === 0) return null;
  const done = jobs.filter(({ state }) => state === "done");
  const open = jobs.filter(({ state }) => state !== "done");
  return (
    <section className="work" aria-labelledby="work-title">
      <h2 id="work-title">
        {VIDEO.jobs}
        <Link className="hint numeric" to={`/jobs?video=${video.id}`}>
          {query.hasNextPage ? VIDEO.jobCount(total) : VIDEO.jobsDone(done.length, total)}
        </Link>
      </h2>
      {open.length > 0 && <JobList jobs={open} />}
      {done.length > 0 && (
        <details>
          <summary>{VIDEO.finishedJobs(done.length)}</summary>
          <JobList jobs={done} />
        </details>
      )}
      {query.hasNextPage && (
        <button
          className="button button-small more"
          type="button"
          disabled={query.isFetchingNextPage}
          onClick={() => void query.fetchNextPage()}
        >
          {VIDEO.showMore}
        </button>
      )}
    </section>
  );
}

function JobList({ jobs }: { jobs: Job[] }) {
  return (
    <ul className="jobs">
      {jobs.map((job) => (
        <JobRow key={job.id} job={job} />
      ))}
    </ul>
  );
}
