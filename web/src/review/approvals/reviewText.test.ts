import { expect, test } from "vitest";
import { isInReview, reviewText } from "./reviewText";

test("a link's title is never shown as a reviewer", () => {
  const link = (title: string, name = title) => ({ name, link: title, person: null });
  const text = (...waits_for: ReturnType<typeof link>[]) => reviewText({ review: "waiting", waits_for });
  expect(text(link("X.mp4"))).toBe("Awaiting guest approval");
  expect(text(link("sh010"), link("Selects"))).toBe("Awaiting guest approval");
  expect(text(link("X.mp4", "Mia"), link("sh010"))).toBe("Awaiting Mia and guests");
});

test("camera footage is not in review", () => {
  expect(isInReview({ review: null, versions: 1 })).toBe(false);
  expect(isInReview({ review: null, versions: 2 })).toBe(true);
  expect(isInReview({ review: "waiting", versions: 1 })).toBe(true);
});
