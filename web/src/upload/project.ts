// The project that a file is uploaded to. For files without one, the node chooses the user's default project.

export const fileProjects = new WeakMap<File, string>();

/** The project for a single file that is dropped on the current page. */
export const dropTarget: { project: string | null } = { project: null };
