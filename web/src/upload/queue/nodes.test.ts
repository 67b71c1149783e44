import { describe, expect, it } from "vitest";
import { withOrigin, endpointAfter } from "./nodes";

const home = { node: null, origin: "http://localhost:8080" };
const all = [home, { node: "a", origin: "http://a:8080" }, { node: "b", origin: "http://b:8080" }];

describe("the endpoints for an upload", () => {
  it("are tried one after the other, then again from the start", () => {
    expect(endpointAfter(all, "http://localhost:8080")?.node).toBe("a");
    expect(endpointAfter(all, "http://a:8080")?.node).toBe("b");
    expect(endpointAfter(all, "http://b:8080")).toBe(home);
    expect(endpointAfter(all, "http://somewhere")).toBe(home);
    expect(endpointAfter([home], home.origin)).toBeNull();
  });

  it("use the same path for an upload", () => {
    expect(withOrigin("http://a:8080/api/v1/uploads/5", "https://b")).toBe("https://b/api/v1/uploads/5");
  });
});
