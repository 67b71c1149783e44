// Queries and mutations for jobs.

import { useInfiniteQuery, useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { usePolling } from "../api/queries";
import { useRecheck } from "../api/useRecheck";
import { isWaiting } from "./waiting";
import { cancelJob, fetchJobLog, listJobs, prioritiseJob, retryJob, type JobFilter } from "./api";
import type { Priority } from "../api/types";
import { renderVideo } from "../library/api";

/** How often a video's page asks for its unfinished jobs: it gets no events of them. */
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
      const jobs = (filter.video && state.data?.pages[0]?.items) || [];
      return jobs.some((job) => job.state === "waiting" || job.state === "running") ? UNFINISHED_MS : polling;
    },
  });
  useRecheck(query, enabled && (query.data?.pages.some(({ items }) => items.some(isWaiting)) ?? false));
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

export function useRenderVideo() {
  return useJobMutation(({ id, missing }: { id: string; missing: boolean }) => renderVideo(id, missing));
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

export function useCancelJob() {
  return useJobMutation(cancelJob);
}
