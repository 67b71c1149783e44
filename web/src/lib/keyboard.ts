// Decides whether to show keyboard hints.

/**
 * Browsers don't report keyboards, so a device whose main pointer is a finger counts as having none. Shortcuts work
 * there all the same. Tooltips needn't check this, because a finger can't open them.
 */
export const hasKeyboard = (): boolean => !matchMedia("(pointer: coarse)").matches;
