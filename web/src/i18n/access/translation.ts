// The texts of `src/access` that every language must translate.

import type { ACCESS, ACCOUNT, GROUPS, USERS, PROJECTS, SEALING, SETTINGS } from "../../access/strings";
import type { TWO_FACTOR } from "../../access/account/strings";
import type { FIRST_RUN } from "../../access/first-run/strings";
import type { ACTIVITY } from "../../access/audit-log/strings";
import type { UPLOAD_LINKS } from "../../access/upload-links/strings";
import type { BRANDING } from "../../access/branding/strings";
import type { Text } from "../text";

export interface Translation {
  ACCESS: Text<typeof ACCESS>;
  ACCOUNT: Text<typeof ACCOUNT>;
  ACTIVITY: Text<typeof ACTIVITY>;
  FIRST_RUN: Text<typeof FIRST_RUN>;
  GROUPS: Text<typeof GROUPS>;
  PROJECTS: Text<typeof PROJECTS>;
  SEALING: Text<typeof SEALING>;
  SETTINGS: Text<typeof SETTINGS>;
  TWO_FACTOR: Text<typeof TWO_FACTOR>;
  UPLOAD_LINKS: Text<typeof UPLOAD_LINKS>;
  BRANDING: Text<typeof BRANDING>;
  USERS: Text<typeof USERS>;
}
