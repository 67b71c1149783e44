// The texts of `src/library` that every language must translate.

import type { TRASH } from "../../library/trash/strings";
import type { BINS } from "../../library/bins/strings";
import type { CARD } from "../../library/video-info/cardStrings";
import type { FOLDERS } from "../../library/folders/strings";
import type { FILTERS } from "../../library/search/strings";
import type { LABELS } from "../../library/tags/strings";
import type { LIBRARY } from "../../library/strings";
import type { LIST } from "../../library/video-list/strings";
import type { MOVE } from "../../library/move/strings";
import type { SIDEBAR, SEARCHES } from "../../library/sidebar/strings";
import type { SELECTION } from "../../library/selection/strings";
import type { ORIGINALS } from "../../library/originals/strings";
import type { COPIES } from "../../library/originals/copyStrings";
import type { SEQUENCE } from "../../library/sequence/strings";
import type { FIELDS } from "../../library/fields/strings";
import type { RATING } from "../../library/rating/strings";
import type { DESCRIPTION } from "../../library/video-info/descriptionStrings";
import type { SUBCLIP_LIST } from "../../library/subclips/strings";
import type { INBOX } from "../../review/inbox/strings";
import type { Text } from "../text";

export interface Translation {
  BINS: Text<typeof BINS>;
  CARD: Text<typeof CARD>;
  COPIES: Text<typeof COPIES>;
  FIELDS: Text<typeof FIELDS>;
  FILTERS: Text<typeof FILTERS>;
  FOLDERS: Text<typeof FOLDERS>;
  LABELS: Text<typeof LABELS>;
  LIBRARY: Text<typeof LIBRARY>;
  LIST: Text<typeof LIST>;
  MOVE: Text<typeof MOVE>;
  ORIGINALS: Text<typeof ORIGINALS>;
  SEARCHES: Text<typeof SEARCHES>;
  SELECTION: Text<typeof SELECTION>;
  SEQUENCE: Text<typeof SEQUENCE>;
  SIDEBAR: Text<typeof SIDEBAR>;
  RATING: Text<typeof RATING>;
  DESCRIPTION: Text<typeof DESCRIPTION>;
  SUBCLIP_LIST: Text<typeof SUBCLIP_LIST>;
  INBOX: Text<typeof INBOX>;
  TRASH: Text<typeof TRASH>;
}
