// The texts of `src/storage` that every language must translate.

import type { POLICIES, STORAGE } from "../../storage/strings";
import type { Text } from "../text";

export interface Translation {
  STORAGE: Text<typeof STORAGE>;
  POLICIES: Text<typeof POLICIES>;
}
