// Uploads with tus-js-client, the most common tus client. The long test `clients` adds Uppy and tuspy.

import { TestNode } from "../support/node.mjs";
import { step } from "../support/process.mjs";

const node = await TestNode.create(process.argv[2], "tus");
await node.start();
await step(process.execPath, ["tests/support/tus-clients.mjs", node.url, "tus-js-client"]);
await node.remove();
