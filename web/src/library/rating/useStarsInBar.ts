// Where a video's page shows its rating.

import { useMedia } from "../../lib/hooks";

/** Whether the top bar has room for the stars. Otherwise the Info tab has them. */
export const useStarsInBar = () => useMedia("(min-width: 1600px)");
