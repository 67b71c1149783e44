// A CloudFront Function (runtime 2.0) that verifies the grants in signed playback URLs at the edge.
// Attach it to the "viewer request" event of the /hls/* behaviour, and use delivery.signature = "hmac-sha256".
// Nodes verify grants too, but this keeps invalid requests from reaching them.
// `make long-test ONLY=cdn` tests this file.
const crypto = require("crypto");

// CHANGE: replace this line with the output of `reelmesh signing-keys ls --for cloudfront`. Grants signed with
// any other key are rejected. Keys rotate every 30 days by default; see docs/reference/hls.md to automate updates.
const SECRETS = { 1: "SECRET" };

function opens(path, nowSeconds) {
  const grant = /^\/hls\/s\/(\d+)\.(\d+)\.([\w-]{43})\/([0-9a-f-]{36})\//.exec(path);
  if (!grant || !SECRETS[grant[1]] || Number(grant[2]) <= nowSeconds) return false;
  const hmac = crypto.createHmac("sha256", Buffer.from(SECRETS[grant[1]], "base64url"));
  const signature = hmac.update(`${grant[1]}.${grant[2]}/${grant[4]}`).digest("base64url");
  // Compare in constant time to prevent timing attacks.
  let differences = signature.length ^ grant[3].length;
  for (let at = 0; at < signature.length; at += 1) differences |= signature.charCodeAt(at) ^ grant[3].charCodeAt(at);
  return differences === 0;
}

function handler(event) {
  if (opens(event.request.uri, Date.now() / 1000)) return event.request;
  return { statusCode: 403, statusDescription: "Forbidden", headers: { "cache-control": { value: "no-store" } } };
}
