// Imports of pages that are also preloaded by other modules.

export const loadVideoPage = () => import("./VideoPage");
