// Checks the grants of private playback at CloudFront's edge: a function of runtime 2.0 for
// "viewer request" of the behaviour /hls/*, with delivery.signature = "hmac-sha256".
// The nodes check grants as well; this spares them those that open nothing. `make long-test ONLY=cdn` runs
// this very file.
const crypto = require("crypto");

// CHANGE: the line that `reelmesh delivery keys --for cloudfront` prints. A key that is not here opens
// nothing, and the cluster takes a new one every month: docs/reference/delivery.md says how to renew this line.
const SECRETS = { 1: "SECRET" };

function opens(path, nowSeconds) {
  const grant = /^\/hls\/s\/(\d+)\.(\d+)\.([\w-]{43})\/([0-9a-f-]{36})\//.exec(path);
  if (!grant || !SECRETS[grant[1]] || Number(grant[2]) <= nowSeconds) return false;
  const hmac = crypto.createHmac("sha256", Buffer.from(SECRETS[grant[1]], "base64url"));
  const signature = hmac.update(`${grant[1]}.${grant[2]}/${grant[4]}`).digest("base64url");
  // All of it is compared, so that the time it takes tells nothing.
  let differences = signature.length ^ grant[3].length;
  for (let at = 0; at < signature.length; at += 1) differences |= signature.charCodeAt(at) ^ grant[3].charCodeAt(at);
  return differences === 0;
}

function handler(event) {
  if (opens(event.request.uri, Date.now() / 1000)) return event.request;
  return { statusCode: 403, statusDescription: "Forbidden", headers: { "cache-control": { value: "no-store" } } };
}
