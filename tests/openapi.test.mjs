// Checks that web/openapi.json breaks no client of the last release, and that the changelog has each deliberate break.
//
//     node --test tests/openapi.test.mjs

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { breakingChanges } from "./support/openapi-changes.mjs";
import { assertDeliberate, BREAKS, baseline } from "./support/released/baseline.mjs";

const read = (path) => readFileSync(join(import.meta.dirname, "..", path), "utf8");
const released = () => JSON.parse(baseline("openapi.json"));

test("clients of the last release keep working", () => {
  assertDeliberate("api", breakingChanges(released(), JSON.parse(read("web/openapi.json"))));
});

test("each deliberate break has an upgrade step", () => {
  const [, newestEntry] = read("CHANGELOG.md").split(/^## /m);
  const steps = newestEntry.split(/^### /m).find((section) => section.startsWith("Upgrading"));

  for (const [change, phrase] of Object.values(BREAKS).flatMap(Object.entries)) {
    assert.ok(phrase && steps.includes(phrase), `the upgrade steps in CHANGELOG.md lack "${phrase}", for ${change}`);
  }
});

test("the comparison finds each kind of break, and allows additions", () => {
  const after = (edit) => {
    const document = released();
    edit(document.components.schemas, document.paths["/api/v1/videos"]);
    return breakingChanges(released(), document).join("\n");
  };
  const parameter = ({ get }, name) => get.parameters.find((one) => one.name === name);
  const breaks = [
    [(_, path) => delete path.get, /^GET \S+: was removed$/],
    [(_, { get }) => Object.assign(get, { operationId: "other" }), /lost the operation ID/],
    [(_, path) => Object.assign(parameter(path, "limit"), { name: "most" }), /lost the parameter query limit$/],
    [(_, path) => Object.assign(parameter(path, "limit"), { required: true }), /now requires query limit$/],
    [(_, { get }) => delete get.responses[400], /lost the response 400$/],
    [({ Video }) => delete Video.properties.filename, /^Video: lost the field filename$/],
    [({ Video }) => Video.required.splice(Video.required.indexOf("id"), 1), /^Video: can now omit id$/],
    [({ Video }) => Object.assign(Video.properties.filename, { type: ["string", "null"] }), /the type null$/],
    [({ VideoChange }) => Object.assign(VideoChange, { required: ["filename"] }), /now requires filename$/],
    [({ Priority }) => Priority.enum.pop(), /^Priority: no longer accepts the value high$/],
    [({ ViewTransform }) => ViewTransform.oneOf.pop(), /lost the variant/],
  ];
  for (const [edit, expected] of breaks) assert.match(after(edit), expected);

  const additions = ({ Video, VideoChange, VideoStatus, ViewTransform }, { get }) => {
    Video.properties.tier = { type: "string", enum: ["hot", "cold"] };
    Video.required.push("tier");
    VideoChange.properties.tier = { type: "string" };
    VideoStatus.enum.push("mislaid");
    ViewTransform.oneOf.push({ properties: { kind: { enum: ["agx"] } } });
    get.parameters.push({ in: "query", name: "tier", schema: { type: "string" } });
  };
  assert.equal(after(additions), "");
});
