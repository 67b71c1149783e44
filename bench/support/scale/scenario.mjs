// The requests that can't be generated from the OpenAPI document, in the syntax of `client.mjs`.
//
// A round runs `before`, then the generated requests of all other routes, then `AFTER`, and removes what it created.
// If a new route gets only a refusal, add its path parameter to `generated.mjs`, or a request here.

import { uploadRequest } from "../../../tests/support/api.mjs";
import { choosePassword, cookieOf } from "../../../tests/support/people.mjs";
import { eventually } from "../../../tests/support/wait.mjs";
import { PASSWORD, SUBTITLES } from "./library.mjs";

const STROKE = '{"shape":"pen","points":[[1,1],[9,9]]}';
const GRADE = `<ColorCorrectionCollection><ColorCorrection id="graded"><SatNode><Saturation>2</Saturation></SatNode>
  </ColorCorrection></ColorCorrectionCollection>`;
const EDL = `TITLE: Cut\nFCM: NON-DROP FRAME\n\n001  AX V C 00:00:00:00 00:00:00:10 01:00:00:00 01:00:00:10
* FROM CLIP NAME: video.mp4\n`;
const LUT = "# $name\nLUT_3D_SIZE 2\n0 0 0\n1 0 0\n0 1 0\n1 1 0\n0 0 1\n1 0 1\n0 1 1\n1 1 1\n";
const CUTS = '{"cuts":[{"video_id":"$unshared","in_frame":1,"out_frame":9}]}';
const POLICY = '{"name":"$name","archive":"vault","project":"$project","older_than_ms":31536000000}';
const LISTING = `{"project":"$project","options":{"detect":"all"},
  "listing":{"name":"$name","files":[{"path":"C0001.MP4","size_bytes":2000}]}}`;
const BLAKE3_OF_ABC = "6437b3ac38465133ffb63b75273a8db548c558465d79db03fd359c6cd5bd9d85";
const PIXEL_PNG = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";
const BATCH = JSON.stringify({
  project: "$project",
  card: { id: "$card", key: "$cardKey", name: "$name", files: 2 },
  files: [
    {
      path: "a.bim",
      size_bytes: 3,
      blake3: BLAKE3_OF_ABC,
      intake: { detect: "none", is_sidecar: true },
    },
  ],
});

const ACCESS = [
  'POST /projects {"name":"$name"} => project=id',
  'PATCH /projects/$project {"viewers_download":true}',
  'POST /people {"name":"$name"} => user=person.id',
  'PATCH /people/$user {"full_name":"Ana"}',
  "POST /people/$user/invitation => invitation=path",
  'PUT /projects/$project/members/$user {"level":"viewer"}',
  "DELETE /projects/$project/members/$user",
  'POST /groups {"name":"group-$n"} => group=id',
  'PUT /groups/$group {"name":"group-$n","members":["$user"]}',
  'POST /api-tokens {"name":"$name"}',
  'machine: POST /tokens {"role":"worker","valid_for_s":600}',
  "GET /tokens => joinToken=items.0.id",
  "DELETE /tokens/$joinToken",
  'machine: POST /pools/$name/tokens {"pool":{"site":"here"}} => poolToken=id',
  "DELETE /pools/$name/tokens/$poolToken",
  'POST /webhooks {"url":"$receiver","project":"$project"} => webhook=webhook.id',
  "POST /webhooks/$webhook/test",
];

const INGEST = [
  `POST /ingest/plan ${LISTING}`,
  `POST /ingest/prepare ${LISTING}`,
  `POST /cards/match {"name":"$name","files":[{"path":"C0001.MP4","size_bytes":3,"sample":"${BLAKE3_OF_ABC}"}]} => cardKey=key card=id`,
  `POST /ingest/batch ${BATCH}\nabc => sidecar=videos.0`,
  'POST /cards {"key":"$cardKey","name":"$name","path":"new.mp4","project":"$project","video":"$newVideo"} => card=id',
  'POST /cards/manifest {"key":"$cardKey","project":"$project","files":[{"path":"a.bim","size_bytes":3}]}',
  'POST /upload-links {"title":"$name","expires_at":"$tomorrow","limit_bytes":1000000} => uploadLink=id',
  'POST /sequences {"folder":"$name","pattern":"shot.####.png","project":"$project0"} => newSequence=video',
  'PUT /videos/$newSequence/sequence {"frame_rate":{"num":25,"den":1}}',
  'POST /videos/$newSequence/source-folders {"folder":"/renders/$name"}',
  ...["frames", "frames/1", "frames/1/image", "replaced-frames", "sequence/status", "source-folders"].map(
    (path) => `GET /videos/$sequence/${path}`,
  ),
  "GET /jobs?video=$newVideo => job=items.0.id",
  'POST /jobs/$job/priority {"priority":"high"}',
  "POST /jobs/$job/cancel",
  "POST /jobs/$job/retry",
  // Accepted only once in a library, because the node has no slots to finish the render.
  "POST /videos/$readOnly/render {}",
];

const LIBRARY = [
  'POST /bins {"name":"$name","project":"$project0"} => bin=id',
  'POST /labels {"videos":["$unshared"],"add_bins":["$bin"]}',
  'POST /searches {"name":"$name","query":"q=harbour"} => search=id',
  'POST /projects/$project/folders {"path":"Day 1"} => folder=id',
  'PATCH /projects/$project/folders/$folder {"name":"Day 2"}',
  'POST /projects/$project/folders/$folder/videos {"videos":["$newVideo"]}',
  'POST /projects/$project0/videos {"videos":["$newVideo"]}',
  'editor: PATCH /videos/$unshared {"filename":"$name.mp4"}',
  'PATCH /videos/$unshared {"filename":"unshared.mp4"}',
  'PATCH /videos/$unshared/fields {"status":"$name"}',
  'PATCH /fields {"videos":["$unshared","$video"],"fields":{"artist":"$name"}}',
  "POST /fields/import Clip Name;Artist\nunshared;Ben $n\n",
  'POST /rules {"name":"$name","project":"$project","preset":"h264"} => rule=id',
  'POST /rules/$rule/estimate {"preset":"dnxhr-lb"}',
  `POST /storage/policies ${POLICY} => policy=id`,
  `PUT /storage/policies/$policy ${POLICY}`,
  'POST /storage/policies/preview {"name":"All","archive":"vault","everything":true}',
  'POST /originals/verify {"selection":{"videos":["$video"]}} => verification=id',
  'POST /originals/archive {"archive":"vault","keep_local":true,"selection":{"videos":["$video"]}}',
  'POST /originals/archives/drain {"archive":"vault","to":"spare","dry_run":true}',
  'POST /originals/archives/remove {"archive":"spare","dry_run":true}',
];

const EDITING = [
  'POST /videos/$unshared/clips {"in_frame":0,"out_frame":10,"render":false} => newClip=id',
  'PATCH /clips/$newClip {"name":"$name"}',
  'PUT /videos/$video/clip-order {"clips":["$clip"]}',
  'PUT /presets/$name {"codec":"prores_proxy"}',
  'POST /presets/$name/estimate {"codec":"prores_lt"}',
  'POST /videos/$unshared/proxies {"preset":"prores-proxy"} => newProxy=id',
  `POST /luts?name=$name ${LUT} => lut=blake3`,
  `POST /imports ${EDL}`,
  `POST /imports/list?format=edl ${CUTS}`,
  `POST /imports/clips ${CUTS}`,
  `POST /grades/import ${GRADE}`,
  'POST /videos/$graded/grade/estimate {"slope":[3,1,1],"offset":[0,0,0],"power":[1,1,1],"saturation":1}',
  'PUT /videos/$graded/grade {"slope":[2,1,1],"offset":[0,0,0],"power":[1,1,1],"saturation":1}',
  `POST /videos/$graded/grade/import ${GRADE}`,
  "GET /videos/$graded/grade/export",
  'POST /videos/$graded/look/estimate {"look":"s-log3"}',
  'PUT /videos/$graded/look {"look":"s-log3"}',
  'PUT /videos/$graded/synced-sound/$recording {"start_ns":0}',
  "DELETE /videos/$graded/synced-sound/$recording",
  "PUT /videos/$recording/audio {}",
  'POST /stringouts {"name":"$name","project":"$project0","items":[{"video":"$unshared"}]} => newStringout=id',
  'POST /stringouts/$newStringout/items {"items":[{"video":"$video"}]}',
  'PATCH /stringouts/$newStringout {"name":"Selects $n"}',
  'PATCH /stringouts/$newStringout/items/1 {"out_frame":10}',
  'POST /stringouts/$newStringout/items/move {"items":[1]}',
  'POST /stringouts/$newStringout/items/remove {"items":[1]}',
  "POST /stringouts/$stringout/video",
  `POST /videos/$unshared/transcripts/import?filename=$name.en.srt ${SUBTITLES} $name => newTranscript=id`,
  'PATCH /videos/$unshared/transcripts/$newTranscript {"cues":[{"start_ms":100,"end_ms":400,"text":"port"}]}',
];

const REVIEW = [
  `PATCH /branding {"logo":"${PIXEL_PNG}"}`,
  'editor: POST /videos/$video/markers {"in_frame":1,"text":"Too dark"} => marker=id',
  'editor: PATCH /markers/$marker {"text":"Too bright"}',
  'POST /markers/$marker/comments {"text":"Agreed"} => reply=comments.0.id',
  'PATCH /comments/$reply {"text":"Fixed"}',
  `POST /markers/$marker/strokes ${STROKE} => stroke=strokes.0.id`,
  "DELETE /markers/$marker/strokes/$stroke",
  "POST /videos/$unshared/markers/import?dry_run=true Ana\t00:00:00:05\tV1\tred\tToo dark\t1\n",
  'PUT /videos/$video/reviewers {"person":"$editorId","asked":true}',
  'PUT /videos/$video/verdicts {"decision":"approved"}',
  'POST /videos/$unshared/versions {"video":"$newVideo"}',
  "DELETE /videos/$newVideo/versions",
  `POST /shares {"title":"$name","comments":true,"verdicts":true,"restrict_subclips":false,"stringouts":["$stringout"],
    "items":[{"video":"$video"},{"video":"$sequence"},{"video":"$graded"},{"clip":"$clip"}],
    "download":["original","proxy","subclip"],"download_mp4":true} => share=id shareUrl=url`,
  'PATCH /shares/$share {"welcome":"Hello"}',
];

const GUEST = [
  'POST /r/$link/videos/$video/notes {"name":"Client","in_frame":1,"text":"Shorter"} => guestMarker=id',
  'POST /r/$link/notes/$guestMarker/comments {"name":"Client","text":"Please"} => guestReply=comments.0.id',
  'PATCH /r/$link/comments/$guestReply {"text":"Thanks"}',
  "DELETE /r/$link/comments/$guestReply",
  `POST /r/$link/notes/$guestMarker/strokes ${STROKE} => stroke=strokes.0.id`,
  "DELETE /r/$link/notes/$guestMarker/strokes/$stroke",
  'PUT /r/$link/videos/$video/verdict {"name":"Client","decision":"approved"}',
  'PUT /r/$link/videos/$video/progress {"permille":500}',
  "GET /r/$link/videos/$sequence/frames/1",
  "GET /r/$link/videos/$sequence/sequence/status",
  "GET /r/$link/videos/$graded/lut",
  "GET /r/$binLink/review",
];

/** Lists whose cost depends on the query or on the user's projects. */
const LISTS = [
  ...["/videos", "/facets", "/cards", "/shares", "/inbox", "/trail", "/jobs", "/projects"],
  ...["/shares?page_size=10", "/inbox?approvals=true", "/trail?video=$video", "/trail?project=$project0"],
  ...["q=C0001", "q=harbour", "q=unshared", "sort=filename", "sort=-size", "status=ready", "bin=$sharedBin"]
    .concat("project=$project0", "waits_for=me", "review=waiting", "field=batch%3DA0000", "original=at_risk")
    .map((query) => `/videos?${query}`),
].flatMap((path) => [`GET ${path}`, `editor: GET ${path}`]);

/** Deletes a record, restores it, and deletes it permanently. */
const throughTrash = (path, trashPath) => [
  `DELETE ${path}`,
  `POST ${trashPath}/restore`,
  `DELETE ${path}`,
  `DELETE ${trashPath}`,
];

export const AFTER = [
  ...throughTrash("/markers/$marker", "/trash/comments/$marker"),
  ...throughTrash("/clips/$newClip", "/trash/clips/$newClip"),
  ...throughTrash("/stringouts/$newStringout", "/trash/stringouts/$newStringout"),
  "DELETE /videos/$graded/grade",
  "editor: DELETE /videos/$graded",
  "GET /trash/$graded/thumbnail",
  "POST /videos/$graded/restore",
  "DELETE /videos/$newVideo",
  "DELETE /trash/$newVideo",
  "DELETE /videos/$newSequence",
  "DELETE /trash/$newSequence",
  "DELETE /cards/$card",
  "DELETE /trash/$sidecar",
  "DELETE /projects/$project",
  // The sweep continues in the background, where it would slow other requests.
  'machine: POST /origin/sweep {"dry_run":true}',
];

/** `send` measures a request; the library's client sends those that only prepare another. */
export async function before(library, send) {
  const { client } = library;
  const { variables } = client;
  const sendAll = async (...requests) => {
    for (const request of requests) await send(request);
  };
  const linkOf = (url) => url?.split("/r/")[1];

  await sendAll("GET /healthz", "GET /readyz", "GET /metrics", ...LISTS, ...ACCESS);
  await signIn(client, send);
  await upload(library, send);
  await sendAll(...INGEST, ...LIBRARY, ...EDITING, ...REVIEW);

  Object.assign(variables, {
    link: linkOf(variables.shareUrl),
    binLink: linkOf(variables.binUrl),
  });
  await sendAll(...GUEST);
  const { text } = await client.send("GET /r/$link/review");
  variables.render = /\/stream\/([^/]+)\//.exec(text)?.[1];
  await send("GET /r/$link/videos/$stringout/stream/$render/master.m3u8");
  await send('PUT /r/$link/leading {"video":"$video","frame":1,"name":"Ana"}', {
    headers: { authorization: `Bearer ${variables.admin}` },
  });

  variables.playlist = (await client.must("POST /videos/$video/grant")).hls_url.split("/hls/")[1];
  await send("GET /hls/$playlist");
  for (const path of ["/archive", "/archive.zip"]) {
    await send(`POST ${path}`, {
      body: new URLSearchParams({ videos: variables.video }),
    });
  }
  // The node doesn't deliver to its own machine, but it lists the failed attempt.
  const deliveries = "GET /webhooks/$webhook/deliveries => delivery=items.0.id";
  await eventually(async () => (await client.send(deliveries)).json?.items?.length, 5);
}

async function signIn(client, send) {
  const { node, variables } = client;
  variables.member = await choosePassword(node.url + variables.invitation, PASSWORD);
  await send("member: GET /me/sessions => session=items.0.id");
  variables.member = cookieOf(await send(`guest: POST /session {"name":"$name","password":"${PASSWORD}"}`));
  await send("member: DELETE /me/sessions/$session");
  await send('member: PATCH /me {"full_name":"Ana Lee"}');
  await send("member: DELETE /session");
  // Only an administrator can be recovered.
  await send('PATCH /people/$user {"is_admin":true}');
}

/** Uploads `$newVideo` into `$project` with tus, and abandons a second upload. */
async function upload(library, send) {
  const { variables } = library.client;
  const body = library.uniqueVideo(variables.name);
  const tus = {
    "tus-resumable": "1.0.0",
    "content-type": "application/offset+octet-stream",
  };
  const create = async (length) => {
    const { headers } = uploadRequest("new.mp4", length);
    headers["upload-metadata"] += `,project ${btoa(variables.project)}`;
    variables.upload = (await send("POST /uploads", { headers })).headers.get("location")?.split("/").at(-1);
  };

  await create(body.length);
  await send("HEAD /uploads/$upload", { headers: tus });
  await send("DELETE /uploads/$upload", { headers: tus });

  await create(body.length);
  await send("PATCH /uploads/$upload", {
    headers: { ...tus, "upload-offset": "0" },
    body,
  });
  await library.client.must("GET /videos?project=$project => newVideo=items.0.id");

  const other = library.uniqueVideo(`${variables.name} in chunks`);
  await create(other.length);
  await send("PUT /uploads/$upload/chunks/0", { headers: tus, body: other });
  await library.client.must("GET /videos?project=$project => chunked=items.0.id");
  await send("GET /uploads/$upload");
  await send("DELETE /videos/$chunked");
  await send("DELETE /trash/$chunked");
}
