// Grants for the thumbnails and waveforms of private videos. The player renews its own.

import { fetchAnywhere } from "../../api/endpoint";
import { RENEW_MS, requestGrant, withGrant, type Grant } from "./grant";

interface Known {
  grant: Promise<Grant>;
  /** When to ask for another one. */
  until: number;
}

const known = new Map<string, Known>();

function grantOf(video: string): Promise<Grant> {
  const old = known.get(video);
  if (old && Date.now() < old.until) return old.grant;
  const asked: Known = { grant: requestGrant(video), until: Date.now() + RENEW_MS };
  known.set(video, asked);
  asked.grant.catch(() => known.delete(video));
  return asked.grant;
}

/** The URL by which media of a video can be fetched now. `privateId`: the id of a private video, otherwise `null`. */
export async function mediaUrl(url: string, privateId: string | null): Promise<string> {
  return privateId === null ? url : withGrant(url, (await grantOf(privateId)).prefix);
}

/** Fetches media of a video at the node that answers. */
export async function fetchMedia(url: string, privateId: string | null): Promise<Response> {
  const response = await fetchAnywhere(await mediaUrl(url, privateId));
  if (!response.ok) throw new Error(`${url}: ${response.status}`);
  return response;
}
