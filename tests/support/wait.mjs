// Waits for a time or a condition.

export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Polls until `check` returns something, and returns it; undefined if that takes longer than `seconds`. */
export const eventually = async (check, seconds = 30, everyMs = 50) => {
  const end = Date.now() + seconds * 1000;
  for (;;) {
    const found = await check();
    if (found) return found;
    if (Date.now() > end) return undefined;
    await pause(everyMs);
  }
};

/** Like `eventually`, but fails with `what` if it takes longer; `what` may be a function. An error of `check` ends the wait. */
export const until = async (what, check, seconds = 30, everyMs = 50) => {
  const found = await eventually(check, seconds, everyMs);
  if (found) return found;
  throw new Error(`not within ${seconds} s: ${typeof what === "function" ? what() : what}`);
};

/** Polls until `assertions` passes, and returns its result. After `seconds`, fails with its last assertion error. */
export const untilPasses = async (assertions, seconds = 30, everyMs = 250) => {
  for (const end = Date.now() + seconds * 1000; ; await pause(everyMs)) {
    try {
      return await assertions();
    } catch (error) {
      if (error.code !== "ERR_ASSERTION" || Date.now() > end) throw error;
    }
  }
};
