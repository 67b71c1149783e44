import { expect, it } from "vitest";
import { ApiError } from "../../api/client";
import { withLabelFallback } from "./labelFallback";

const savedName = (refusal?: ApiError) =>
  withLabelFallback([{ name: "Shot", value: "A" }], ([row]) =>
    refusal && row?.name === "Shot" ? Promise.reject(refusal) : Promise.resolve(row?.name),
  );

it("uses lower case only if the cluster refuses labels", async () => {
  expect(await savedName()).toBe("Shot");
  expect(await savedName(new ApiError(422, "bad_field", ""))).toBe("shot");
  await expect(savedName(new ApiError(403, "forbidden", "No permission"))).rejects.toThrow("No permission");
});
