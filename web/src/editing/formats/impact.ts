// How many rendered files a change would affect.

import { useQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import type { Body } from "../../api/types";
import { OUTPUT } from "./strings";

export type Impact = Body<"FileImpact">;

/** An empty string if no file is affected. */
export function describeImpact({ outdated, replaced }: Impact): string {
  const kept = outdated - replaced;
  return [replaced > 0 && OUTPUT.replaces(replaced), kept > 0 && OUTPUT.outdates(kept)]
    .filter(Boolean)
    .join(" ");
}

/** Describes what sending `change` to `path` would do. A `null` change does nothing. */
export function useImpact(path: string, change: object | null): string {
  const { data } = useQuery({
    enabled: change !== null,
    queryKey: ["impact", path, change],
    queryFn: ({ signal }) => request<Impact>("POST", `${path}/estimate`, { body: change, signal }),
    gcTime: 0,
    retry: false,
  });
  return data ? describeImpact(data) : "";
}
