/** Whether the long tests run at their short size, as in `make release-check`. */
export const IS_SHORT = process.env.REELMESH_TEST_SHORT === "1";
