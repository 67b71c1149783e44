// Who writes comments here: the person who has signed in, or a name that the browser remembers.

import { useMe } from "../../access/api";

export interface Writer {
  /** `null` without sign-in: then anybody types a name. */
  name: string | null;
  /** `null` without sign-in. */
  id: string | null;
}

export function useWriter(): Writer {
  const person = useMe().data?.person ?? null;
  return {
    name: person && (person.full_name || person.name),
    id: person?.id ?? null,
  };
}
