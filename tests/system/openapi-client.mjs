// Generates a client with openapi-python-client from a node's OpenAPI document, and uses the node through it.
//
//     node scripts/openapi-client-test.mjs target/debug/reelmesh

import { join } from "node:path";
import { readArguments } from "./common/arguments.mjs";
import { makeFilm } from "./common/files.mjs";
import { TestNode } from "./common/node.mjs";
import { choosePassword } from "./common/people.mjs";
import { runPythonTool } from "./common/python.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("openapi-client-test.mjs [PROGRAM]", {});
const [NAME, PASSWORD] = ["ana", "long enough for ana"];

const node = await TestNode.create(program, "studio");
await node.start();
await choosePassword(node.command(["people", "add", NAME, "--admin"]), PASSWORD);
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
