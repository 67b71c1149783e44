// The texts of `src/app` that every language must translate.

import type { PALETTE } from "../../app/command-palette/strings";
import type { SHELL } from "../../app/strings";
import type { JOB_WORDS, STATUS_WORDS, APPROVAL_WORDS } from "../../ui/statusStrings";
import type { TIME } from "../time";
import type { Text } from "../text";

export interface Translation {
  APPROVAL_WORDS: Text<typeof APPROVAL_WORDS>;
  JOB_WORDS: Text<typeof JOB_WORDS>;
  PALETTE: Text<typeof PALETTE>;
  SHELL: Text<typeof SHELL>;
  STATUS_WORDS: Text<typeof STATUS_WORDS>;
  TIME: Text<typeof TIME>;
}
