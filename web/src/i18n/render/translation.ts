// The texts of `src/render` that every language must translate.

import type { ADVICE, JOB_NAMES, JOBS } from "../../render/strings";
import type { Text } from "../text";

export interface Translation {
  ADVICE: Text<typeof ADVICE>;
  JOBS: Text<typeof JOBS>;
  JOB_NAMES: Text<typeof JOB_NAMES>;
}
