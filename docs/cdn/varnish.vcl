vcl 4.1;
# Varnish as a playback cache in front of Reelmesh. Edit the lines marked CHANGE.
# `make long-test ONLY=cdn` tests this file.

import std;

backend node {
  .host = "127.0.0.1";  # CHANGE
  .port = "8080";  # CHANGE
  .connect_timeout = 2s;
  # A node holds a request for up to 25 s while it renders the segment.
  .first_byte_timeout = 30s;
  # Probe /healthz rather than /readyz, which also fails when the origin is down. A node can still
  # serve from its own cache in that case.
  .probe = { .url = "/healthz"; .interval = 2s; .timeout = 1s; .window = 4; .threshold = 2; .initial = 2; }
}

acl purgers { "127.0.0.1"; }  # CHANGE: addresses that can purge the cache

sub vcl_recv {
  # delivery.purge_command = ["curl", "-fsS", "-X", "BAN", "-H", ...]: see docs/reference/cdn.md.
  if (req.method == "BAN") {
    if (client.ip !~ purgers) { return (synth(405)); }
    if (req.http.X-Tag !~ "^[vr]-[0-9a-f-]+$") { return (synth(400)); }
    std.ban("obj.http.Cache-Tag ~ (^|,)" + req.http.X-Tag + "(,|$)");
    return (synth(200, "Gone"));
  }
  if (req.url !~ "^/hls/") { return (synth(404)); }
  if (req.method != "GET" && req.method != "HEAD" && req.method != "OPTIONS") { return (synth(405)); }
  if (req.method == "OPTIONS") { return (pass); }
  unset req.http.Cookie;
  unset req.http.Authorization;
  set req.url = regsub(req.url, "\?.*$", "");
  # While the node is healthy, serve content at most 10 seconds stale. Otherwise, use the full grace period.
  if (std.healthy(req.backend_hint)) { set req.grace = 10s; }
  return (hash);
}

sub vcl_backend_fetch {
  set bereq.http.Host = "localhost";
  # Via identifies Varnish as a proxy; without it, a node with a certificate redirects HTTP to HTTPS.
  set bereq.http.Via = "1.1 varnish";
}

sub vcl_backend_response {
  set beresp.grace = 24h;
  set beresp.keep = 24h;
  # A private response must not outlive its grant, so allow no grace after the TTL that the node set.
  # Grant expiry times are rounded, so viewers share the same path and cache entry.
  if (bereq.url ~ "^/hls/s/") {
    set beresp.grace = 0s;
    set beresp.keep = 0s;
  }
  # Never replace a cached response with an error.
  if (beresp.status >= 500 && bereq.is_bgfetch) { return (abandon); }
  if (beresp.status == 403) { set beresp.uncacheable = true; set beresp.ttl = 0s; return (deliver); }
  if (beresp.status == 404) { set beresp.ttl = 1s; set beresp.grace = 0s; }
}

sub vcl_deliver {
  if (obj.hits > 0) { set resp.http.X-Cache = "HIT"; } else { set resp.http.X-Cache = "MISS"; }
  unset resp.http.Via;
  unset resp.http.X-Varnish;
}
