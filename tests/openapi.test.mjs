// Checks that web/openapi.json breaks no client of a release: node --test tests/openapi.test.mjs

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { breakingChanges } from "./support/openapi-changes.mjs";

const RELEASES = join(import.meta.dirname, "released");
const released = (name) => JSON.parse(gunzipSync(readFileSync(join(RELEASES, name, "openapi.json.gz"))));
const current = JSON.parse(readFileSync(join(import.meta.dirname, "../web/openapi.json")));

/** A client of server-sent events gets only the events whose names it listens for. */
const NEW_EVENT = /^Event: can now return the variant /;

const RELEASED_IN_AA2FE677 = [
  // A break that the changelog's upgrade notes list.
  "EditCodec: can now return the value h264",
  // The route accepts any content type.
  "POST /api/v1/luts body: lost the content type text/plain",
];

/** The parameter `versions` was described as the response of the same name. It still accepts the same strings. */
const MISDESCRIBED_VERSIONS = [
  "GET /api/v1/videos query versions: no longer accepts the type object",
  "Versions: lost the field candidates",
  "Versions: lost the field versions",
  "Versions: no longer accepts the value *",
];

/** The changes that later releases already have. Don't add to them: use a new field instead. */
const EXCEPTIONS = {
  "464a10b": [
    ...RELEASED_IN_AA2FE677,
    // Its description confused a video track's colour with a comment's; the response is unchanged.
    "VideoTrack.colour: can now return the type object",
    "Colour: can now return the value *",
  ],
  // The changelog lists this break too.
  f5b1a520: [...RELEASED_IN_AA2FE677, ...MISDESCRIBED_VERSIONS, "Format: can now return the value teams"],
  aa2fe677: MISDESCRIBED_VERSIONS,
};

for (const name of readdirSync(RELEASES)) {
  test(`clients of ${name} keep working`, () => {
    const changes = breakingChanges(released(name), current).filter((change) => !NEW_EVENT.test(change));
    assert.deepEqual(changes.sort(), (EXCEPTIONS[name] ?? []).toSorted());
  });
}

test("the comparison finds each kind of break, and allows additions", () => {
  const after = (edit) => {
    const document = released("aa2fe677");
    edit(document.components.schemas, document.paths["/api/v1/videos"]);
    return breakingChanges(released("aa2fe677"), document).join("\n");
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
    [({ VideoStatus }) => VideoStatus.enum.push("archived"), /^VideoStatus: can now return the value archived$/],
    [({ Priority }) => Priority.enum.pop(), /^Priority: no longer accepts the value high$/],
    [({ ViewTransform }) => ViewTransform.oneOf.push({ properties: { kind: { enum: ["agx"] } } }), /variant agx$/],
  ];
  for (const [edit, expected] of breaks) assert.match(after(edit), expected);

  const additions = ({ Video, VideoChange }, { get }) => {
    Video.properties.tier = { type: "string", enum: ["hot", "cold"] };
    Video.required.push("tier");
    VideoChange.properties.tier = { type: "string" };
    get.parameters.push({ in: "query", name: "tier", schema: { type: "string" } });
  };
  assert.equal(after(additions), "");
});
