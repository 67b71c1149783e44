// The texts of `src/review` that every language must translate.

import type { COMMENTS } from "../../review/comments/strings";
import type { PRINT } from "../../review/print/strings";
import type { REVIEW_LINKS } from "../../review/links/strings";
import type { COMPARE, VERSIONS } from "../../review/versions/strings";
import type { REVIEWERS, APPROVALS } from "../../review/approvals/strings";
import type { OUTBOX } from "../../review/outbox/strings";
import type { Text } from "../text";

export interface Translation {
  APPROVALS: Text<typeof APPROVALS>;
  COMMENTS: Text<typeof COMMENTS>;
  COMPARE: Text<typeof COMPARE>;
  OUTBOX: Text<typeof OUTBOX>;
  PRINT: Text<typeof PRINT>;
  REVIEWERS: Text<typeof REVIEWERS>;
  REVIEW_LINKS: Text<typeof REVIEW_LINKS>;
  VERSIONS: Text<typeof VERSIONS>;
}
