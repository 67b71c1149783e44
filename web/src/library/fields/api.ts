// Requests for the fields of many videos.

import { useQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import type { components } from "../../api/generated";
import type { Body, Page } from "../../api/types";

export type FieldChanges = components["schemas"]["FieldChanges"];
type ChangedFields = components["schemas"]["ChangedFields"];

/** The fields in use, each with some of its values. No event reports new ones, so they are fetched for each use. */
export function useFields(enabled = true): Body<"FieldValues">[] {
  const { data } = useQuery({
    queryKey: ["fields"],
    queryFn: ({ signal }) => request<Page<Body<"FieldValues">>>("GET", "/fields", { signal }),
    staleTime: 0,
    refetchOnMount: "always",
    enabled,
  });
  return data?.items ?? [];
}

/** Returns a function that gives the label of a field in use, or else its name. */
export function useFieldLabel(enabled: boolean): (name: string) => string {
  const fields = useFields(enabled);
  return (name) => fields.find((field) => field.name === name)?.label ?? name;
}

/** Changes all videos or none. Videos that are gone are skipped. */
export async function changeFields(body: FieldChanges): Promise<ChangedFields> {
  const result = await request<ChangedFields | undefined>("PATCH", "/fields", {
    body,
    query: { undo: "true" },
  });
  return result ?? { skipped: [] };
}
