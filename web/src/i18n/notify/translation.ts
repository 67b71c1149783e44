// The texts of `src/notify` that every language must translate.

import type { WEBHOOKS } from "../../notify/webhooks/strings";
import type { Text } from "../text";

export interface Translation {
  WEBHOOKS: Text<typeof WEBHOOKS>;
}
