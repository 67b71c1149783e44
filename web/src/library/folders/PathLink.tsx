// The path of a file, in which the folder links to that folder in the library.

import { Link } from "../../lib/router";

/** `path` is relative to `card`, or else to the external storage `storage`. */
export function PathLink({ path, card, storage }: { path: string; card?: string; storage?: string }) {
  const end = path.lastIndexOf("/");
  if (end < 0) return path;
  const folder = path.slice(0, end);
  const query = new URLSearchParams(card ? { card, folder } : { folder: `${storage}/${folder}` });
  return (
    <>
      <Link to={`/?${query}`}>{folder}</Link>
      {path.slice(end)}
    </>
  );
}
