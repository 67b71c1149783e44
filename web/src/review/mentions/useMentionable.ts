// The people who may watch a video, and so can be mentioned in its comments.

import { useQuery } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { encode, request } from "../../api/client";
import type { Page, Person } from "../../api/types";

const NOBODY: readonly Person[] = [];

/** They are fetched once a text has an `@`, and never where nobody signs in. */
export function useMentionable(video: string, text: string): readonly Person[] {
  const hasPeople = useMe().data?.has_people ?? false;
  const people = useQuery({
    queryKey: ["mentionable", video],
    queryFn: ({ signal }) => request<Page<Person>>("GET", `/videos/${encode(video)}/people`, { signal }),
    enabled: hasPeople && text.includes("@"),
    staleTime: 60_000,
    retry: false,
  });
  return people.data?.items ?? NOBODY;
}
