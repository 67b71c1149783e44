// Copies the address of a place in a video.

import { copyText } from "../../lib/copy";
import { notify } from "../../ui/notify";
import { placeUrl, type Place } from "./deepLink";
import { LINKS } from "./strings";
import { withBase } from "../../lib/basePath";

/** `first` is the number of an image sequence's first frame. */
export async function copyLink(video: string, place: Place | null, first?: number) {
  const url = location.origin + withBase(placeUrl(video, place, first));
  if (await copyText(url)) notify(LINKS.copied[place?.kind ?? "video"]);
  else notify(LINKS.notCopied(url), { tone: "bad" });
}
