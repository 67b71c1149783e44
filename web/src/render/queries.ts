// Queries and mutations for jobs.

import { useInfiniteQuery, useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { usePolling } from "../api/queries";
import { useRecheck } from "../api/useRecheck";
import { isWaiting } from "./waiting";
import { cancelJob, fetchJobLog, listJobs, prioritiseJob, retryJob, type JobFilter } from "./api";
import type { Job, Priority } from "../api/types";
import { notify } from "../ui/notify";

/** Polling interval for jobs without events: on-demand jobs, and all unfinished jobs on a video's page. */
const UNFINISHED_MS = 2000;

export function useJobs(filter: JobFilter, enabled = true) {
  const polling = usePolling();
  const query = useInfiniteQuery({
    enabled,
    queryKey: ["jobs", filter],
    queryFn: ({ pageParam, signal }) => listJobs(filter, 100, pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    placeholderData: (old) => old,
    refetchInterval: ({ state }) => {
      const jobs = state.data?.pages.flatMap(({ items }) => items) ?? [];
      const isUnfinished = (job: Job) => job.state === "waiting" || job.state === "running";
      const hasNoEvents = (job: Job) => job.on_demand || (Boolean(filter.video) && isUnfinished(job));
      return jobs.some(hasNoEvents) ? UNFINISHED_MS : polling;
    },
  });
  // A running job can become slow without an event.
  const canChange = (job: Job) => job.state === "running" || isWaiting(job);
  useRecheck(query, enabled && (query.data?.pages.some(({ items }) => items.some(canChange)) ?? false));
  return query;
}

/** A mutation that refetches jobs and videos. */
function useJobMutation<Argument, Result>(action: (argument: Argument) => Promise<Result>) {
  const client = useQueryClient();
  return useMutation({
    mutationFn: action,
    onSettled: () => {
      void client.invalidateQueries({ queryKey: ["jobs"] });
      void client.invalidateQueries({ queryKey: ["videos"] });
      void client.invalidateQueries({ queryKey: ["video"] });
    },
  });
}

export function useRetryJobs() {
  return useJobMutation((ids: string[]) => Promise.all(ids.map(retryJob)));
}

export function usePrioritiseJob() {
  return useJobMutation(({ id, priority }: { id: string; priority: Priority }) =>
    prioritiseJob(id, priority),
  );
}

export function useJobLog(id: string, running: boolean) {
  return useQuery({
    queryKey: ["job-log", id],
    queryFn: ({ signal }) => fetchJobLog(id, signal),
    refetchInterval: running && 2000,
    staleTime: 0,
  });
}

/** Cancels jobs of one video, and says what that means for the video. */
export function useCancelJobs() {
  return useJobMutation(async (ids: string[]) => {
    const jobs = await Promise.all(ids.map(cancelJob));
    // The job of a subclip or a proxy says the least.
    const job = jobs.find((job) => job && !["clip", "proxy", "stringout"].includes(job.kind)) ?? jobs[0];
    if (job?.cancellation) notify(job.cancellation);
  });
}
