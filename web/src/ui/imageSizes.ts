// The `sizes` attributes of posters. The build passes them to the node, which preloads the first posters.

/** Slightly less than the real width on phones: a few more pixels would select an image of twice the size. */
export const CARD_SIZES = "(max-width: 560px) calc(92vw - 32px), (max-width: 1000px) 45vw, 320px";

export const POSTER_SIZES = "(max-width: 560px) 80vw, (max-width: 1400px) 92vw, 1280px";
