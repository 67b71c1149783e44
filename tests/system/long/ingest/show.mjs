// Uploads generated shows into one project, and checks that shots with the same name stay apart.
//
//   node tests/system/long/ingest/show.mjs PROGRAM [--seeds 5]
//
// @setup test
// @short --seeds 1
// @seconds 40
// @covers node/ingest/src/sequence node/ingest/src/render_folder crates/catalog/src/sequence
// @covers node/cli/src/upload/sequence node/cli/src/upload/source_folder.rs node/api/src/library/sequence

import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster, ONE_RENDITION } from "../../../support/farm/cluster.mjs";
import { checkShow, watchShows } from "../../../support/sequences/show.mjs";

const [options, program] = readArguments("show.mjs PROGRAM [--seeds N]", { seeds: 5 });
const cluster = await FarmCluster.create(program, ["node"], ONE_RENDITION);
watchShows(cluster);
await cluster.form();
for (let seed = 1; seed <= options.seeds; seed += 1) {
  await checkShow(cluster, seed, { shots: ["sh010", "sh020"], layers: ["beauty", "specular"] });
  console.log(`ok: seed ${seed}`);
}
await cluster.remove();
