// Random numbers from a seed, so that a test run can be repeated.

/** mulberry32: small, and random enough to choose the time of faults and the position of damage. */
export const seeded = (seed) => {
  let state = seed;
  const random = () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
  return {
    random,
    /** An integer from 0 to `limit`, exclusive. */
    below: (limit) => Math.floor(random() * limit),
    /** An integer in a range, both ends included. */
    between: (low, high) => Math.round(low + random() * (high - low)),
  };
};
