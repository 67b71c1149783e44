// Pure: the frame range of a sequence and the folder of any item, for lists of videos.

import type { Video } from "../../api/types";
import { rangeText } from "../../playback/sequence/numbers";
import { LIBRARY } from "../strings";

/** The end of a folder's path, which tells shots with the same name apart. */
export const shortFolder = (folder = "") => folder.split("/").slice(-4).join("/");

/** Such as `1001–1090 · 2 missing · ep01/sh010/v001/beauty`. Other items have only their folder. */
export function framesAndFolder({ sequence, folder_path }: Pick<Video, "sequence"> & Partial<Video>): string {
  const folder = shortFolder(folder_path || sequence?.folder);
  if (!sequence) return folder;
  const { frames, files, missing_frames } = sequence;
  if (!frames) return files === 0 ? LIBRARY.noFrames : "";
  const missing = missing_frames > 0 && LIBRARY.missingFrames(missing_frames);
  return [rangeText(frames), missing, folder].filter(Boolean).join(" · ");
}
