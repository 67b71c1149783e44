// Makes a folder's link the destination of the desktop files that are dropped on it.

import type { ProjectFolder } from "../../api/types";
import { dropTarget } from "../../upload/project";
import type { Drop } from "../sidebar/drag";

/** It also applies to a folder that the user can't edit, so that the files are refused instead of going elsewhere. */
export const fileDrop = ({ project, id }: ProjectFolder): Drop => ({
  type: "Files",
  onDrop: () => {
    dropTarget.folder = { project, into: id === project ? null : id };
  },
});

/** For a link to all projects: the files are treated as if no project were open. */
export const LIBRARY_DROP: Drop = {
  type: "Files",
  onDrop: () => {
    dropTarget.folder = { project: null, into: null };
  },
};
