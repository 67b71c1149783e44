// Copies the address of a link for guests.

import type { Share } from "../../api/types";
import { copyText } from "../../lib/copy";
import { notify } from "../../ui/notify";
import { isLoopback } from "./loopback";
import { REVIEW_LINKS as S } from "./strings";

export async function copyShare({ url }: Share) {
  if (await copyText(url)) notify(isLoopback(url) ? `${S.copied} ${S.loopback}` : S.copied);
  else notify(S.notCopied(url), { tone: "bad" });
}
