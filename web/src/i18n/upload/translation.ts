// The texts of `src/upload` that every language must translate.

import type { UPLOAD } from "../../upload/strings";
import type { Text } from "../text";

export interface Translation {
  UPLOAD: Text<typeof UPLOAD>;
}
