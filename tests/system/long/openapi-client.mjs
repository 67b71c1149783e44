// Generates a client with openapi-python-client from a node's OpenAPI document, and uses the node through it.
//
//     node tests/system/long/openapi-client.mjs target/debug/reelmesh
//
// @setup test python
// @seconds 25
// @covers web/openapi.json node/api/src/openapi tests/support/python/use_generated_client.py
// @covers tests/support/python/openapi-client.yml tests/support/python/requirements.txt

import { join } from "node:path";
import { readArguments } from "../../support/arguments.mjs";
import { makeFilm } from "../../support/files.mjs";
import { TestNode } from "../../support/node.mjs";
import { choosePassword } from "../../support/people.mjs";
import { runPythonTool } from "../../support/python.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("openapi-client.mjs [PROGRAM]", {});
const [NAME, PASSWORD] = ["ana", "long enough for ana"];

const node = await TestNode.create(program, "studio");
await node.start();
await choosePassword(node.command(["users", "add", NAME, "--admin"]), PASSWORD);
const video = await makeFilm(join(node.folder, "take.mp4"), "testsrc2=s=320x180:r=25:d=1", 25);

runPythonTool("openapi-python-client", [
  "generate",
  `--url=${node.url}/api/v1/openapi.json`,
  "--config=openapi-client.yml",
  `--output-path=${join(node.folder, "reelmesh_client")}`,
  "--meta=none",
  "--fail-on-warning",
]);
runPythonTool("python", ["use_generated_client.py", node.url, NAME, PASSWORD, video], { PYTHONPATH: node.folder });
process.exit(0);
