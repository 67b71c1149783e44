// Shows who is presenting, with the Present and Follow buttons.

import { withName } from "../name";
import type { Leading } from "../types";
import type { useTogether } from "./useTogether";
import { W } from "../i18n";

interface TogetherProps {
  leading: Leading | null;
  together: ReturnType<typeof useTogether>;
}

export function Together({ leading, together }: TogetherProps) {
  const { isLeading, isFollowing } = together;
  const isLed = leading !== null && !leading.is_me;
  return (
    <section className="together" aria-label={W.liveReview} data-on={isLeading || isLed || undefined}>
      <p role="status">
        {isLeading
          ? W.youArePresenting
          : isLed
            ? (isFollowing ? W.following : W.isPresenting)(leading.name)
            : W.presentHint}
      </p>
      {isLeading ? (
        <button className="button" type="button" onClick={together.stop}>
          {W.stop}
        </button>
      ) : isLed ? (
        <button
          className={`button${isFollowing ? "" : " button-primary"}`}
          type="button"
          onClick={() => together.follow(!isFollowing)}
        >
          {isFollowing ? W.stop : W.follow}
        </button>
      ) : (
        <button className="button" type="button" onClick={() => withName(together.lead)}>
          {W.present}
        </button>
      )}
    </section>
  );
}
