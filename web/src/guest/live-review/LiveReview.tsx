// Shows who is presenting, with the Present and Follow buttons.

import { withName } from "../name";
import type { Leading } from "../types";
import type { useTogether } from "./useTogether";
import { W } from "../i18n";

interface TogetherProps {
  leading: Leading | null;
  together: ReturnType<typeof useTogether>;
}

/** Starts and stops presenting. The style sheet shows it in the header or, on a phone, below the comments. */
export function Present({ leading, together: { isLeading, lead, stop } }: TogetherProps) {
  if (!isLeading && leading && !leading.is_me) return null;
  return (
    <button
      className="button present"
      type="button"
      title={W.presentHint}
      onClick={isLeading ? stop : () => withName(lead)}
    >
      {isLeading ? W.stop : W.present}
    </button>
  );
}

/** Takes no space until a guest presents. It is always mounted, so that screen readers announce that. */
export function Together({ leading, together: { isLeading, isFollowing, follow } }: TogetherProps) {
  const isLed = !isLeading && leading !== null && !leading.is_me;
  return (
    <section className="together" aria-label={W.liveReview} data-on={isLeading || isLed || undefined}>
      <p role="status">
        {isLeading && W.youArePresenting}
        {isLed && (isFollowing ? W.following : W.isPresenting)(leading.name)}
      </p>
      {isLed && (
        <button
          className={`button${isFollowing ? "" : " button-primary"}`}
          type="button"
          onClick={() => follow(!isFollowing)}
        >
          {isFollowing ? W.stop : W.follow}
        </button>
      )}
    </section>
  );
}
