// The project, the folder and the options for new uploads.

import type { Me } from "../api/types";
import { hasRole } from "../access/projectRole";

export interface UploadOptions {
  /** Without one, a user who can upload to several projects is asked. */
  project: string | null;
  /** The folder; `null` for the project's top folder. */
  into: string | null;
  findsSequences: boolean;
  /** The first frame number of video files; 0 for none. */
  firstFrame: number;
}

/** The project and the folder are those that the user last opened or chose. */
export const uploadTarget: UploadOptions & {
  /** The path of the folder, for display. */
  path?: string | null | undefined;
  /** Set by the page of a video that can take dropped subtitle files. */
  importSubtitles: ((files: readonly File[]) => Promise<void>) | null;
} = {
  project: null,
  into: null,
  findsSequences: true,
  firstFrame: 0,
  importSubtitles: null,
};

/** The folder link that files are being dropped on. The page's drop handler runs next, and clears it. */
export const dropTarget: { folder: Pick<UploadOptions, "project" | "into"> | null } = { folder: null };

export const isSubtitleFile = (name: string) => /\.(srt|vtt)$/i.test(name);

export function setDestination(project: string | null, folder: string | null = null, path?: string | null) {
  uploadTarget.project = project;
  uploadTarget.into = project && folder !== project ? folder : null;
  uploadTarget.path = path;
}

/** A copy of the current options, which doesn't change if the user opens another page during the upload. */
export function uploadOptions(): UploadOptions {
  const { importSubtitles: _, path: _path, ...options } = uploadTarget;
  return options;
}

/** The projects that the user can upload to. */
export function uploadProjects(me: Me | undefined): Me["projects"] {
  return me?.projects.filter(({ id }) => hasRole(me, "editor", id)) ?? [];
}
