// Shows the approval controls while a review is under way, or once the user opens them from the menu.

import { lazy, Suspense, useLayoutEffect, useState } from "react";
import type { Video } from "../../api/types";
import { isInReview } from "./reviewText";

const Approvals = lazy(() => import("./Approvals"));

/** `open` is set by the controls of the current video page. */
export const approvalControls = { open: () => {} };

export function LazyApprovals({ video }: { video: Video }) {
  const [isOpened, setOpened] = useState(false);
  // They stay when the only decision is withdrawn, because they have the focus.
  const [wasInReview, setWasInReview] = useState(false);
  const isActive = isInReview(video);
  useLayoutEffect(() => {
    approvalControls.open = () => setOpened(true);
    if (isActive) setWasInReview(true);
  }, [isActive]);
  if (!isActive && !wasInReview && !isOpened) return null;
  return (
    <Suspense fallback={<div className="verdicts-loading" />}>
      <Approvals video={video} isFocused={isOpened} />
    </Suspense>
  );
}
