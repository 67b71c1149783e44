// The texts of `src/access` that every language must translate.

import type {
  ACCESS,
  ACCOUNT,
  GROUPS,
  ACTIVITY,
  USERS,
  PROJECTS,
  SEALING,
  SETTINGS,
} from "../../access/strings";
import type { UPLOAD_LINKS } from "../../access/upload-links/strings";
import type { BRANDING } from "../../access/branding/strings";
import type { Text } from "../text";

export interface Translation {
  ACCESS: Text<typeof ACCESS>;
  ACCOUNT: Text<typeof ACCOUNT>;
  ACTIVITY: Text<typeof ACTIVITY>;
  GROUPS: Text<typeof GROUPS>;
  PROJECTS: Text<typeof PROJECTS>;
  SEALING: Text<typeof SEALING>;
  SETTINGS: Text<typeof SETTINGS>;
  UPLOAD_LINKS: Text<typeof UPLOAD_LINKS>;
  BRANDING: Text<typeof BRANDING>;
  USERS: Text<typeof USERS>;
}
