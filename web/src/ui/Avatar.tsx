// A user's initials in a circle. It is decoration, so show the name next to it.

import { initials } from "../lib/text/initials";
import { Icon } from "./Icon";

/** The number of tints in `components.css`. */
const TINTS = 4;

export function Avatar({ name = "" }: { name?: string | undefined }) {
  const letters = initials(name);
  const tint = [...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % TINTS;
  return (
    <span className="user-avatar" data-initials={letters} data-tint={letters && tint} aria-hidden="true">
      {!letters && <Icon name="user" />}
    </span>
  );
}
