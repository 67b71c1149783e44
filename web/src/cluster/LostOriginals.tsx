// Lists the originals that would be lost with an offline node, and asks for confirmation.

import { useSoleOriginals } from "../library/originals/api";
import { NODE_ACTIONS as A } from "./strings";

interface LostOriginalsProps {
  node: string;
  /** Includes the originals in projects that the user can't see. */
  total: number;
  isConfirmed: boolean;
  onConfirm: (isConfirmed: boolean) => void;
}

export function LostOriginals({ node, total, isConfirmed, onConfirm }: LostOriginalsProps) {
  const { data, error } = useSoleOriginals(node);
  if (error)
    return (
      <p className="bad" role="alert">
        {error.message}
      </p>
    );
  if (!data) return null;
  const unlisted = total - data.items.length;
  return (
    <>
      <ul className="lost-originals" aria-label={A.affected} tabIndex={0} hidden={total === 0}>
        {data.items.map(({ id, filename, project_name }) => (
          <li key={id}>
            {filename} <span className="hint">{project_name}</span>
          </li>
        ))}
        {unlisted > 0 && <li className="hint">{A.unlisted(unlisted)}</li>}
      </ul>
      <label className="lost-confirm">
        <input type="checkbox" checked={isConfirmed} onChange={(event) => onConfirm(event.target.checked)} />
        {A.confirmLost(node)}
      </label>
    </>
  );
}
