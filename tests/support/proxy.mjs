// Servers in front of a node, and their certificates.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { start } from "./process.mjs";

/** Creates a self-signed certificate for `names`, such as `DNS:localhost`, as `cert.pem` and `key.pem` in `folder`. */
export const createCertificate = (folder, names) => {
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90".split(" ");
  const subject = ["-subj", `/CN=${names.split(/[:,]/)[1]}`, "-addext", `subjectAltName=${names}`];
  const files = ["-keyout", join(folder, "key.pem"), "-out", join(folder, "cert.pem")];
  const leaf = ["-addext", "basicConstraints=critical,CA:FALSE"];
  execFileSync("openssl", ["req", "-x509", ...key, ...subject, ...leaf, ...files], { stdio: "pipe" });
};

/**
 * Creates a certificate for `names` from an authority that this machine does not trust, as `site.pem` and `site.key` in
 * `folder`. Returns the file of the authority.
 */
export const createSignedCertificate = (folder, names) => {
  const openssl = (...words) => execFileSync("openssl", words, { cwd: folder, stdio: "pipe" });
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"];
  const leaf = ["-addext", `subjectAltName=${names}`, "-addext", "basicConstraints=critical,CA:FALSE"];
  openssl("req", "-x509", ...key, "-subj", "/CN=Authority", "-keyout", "ca.key", "-out", "ca.pem");
  const signed = ["-CA", "ca.pem", "-CAkey", "ca.key"];
  openssl("req", "-x509", ...key, "-subj", "/CN=localhost", "-keyout", "site.key", "-out", "site.pem", ...signed, ...leaf);
  return join(folder, "ca.pem");
};

/** Starts nginx with `http` as the content of its http block, and without the folders of the system's nginx. */
export const startNginx = (folder, http) => {
  mkdirSync(folder, { recursive: true });
  const user = process.getuid() === 0 ? "user root;" : "";
  const kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const temp = kinds.map((kind) => `${kind}_temp_path ${folder}/${kind};`).join(" ");
  writeFileSync(
    join(folder, "nginx.conf"),
    `daemon off; ${user} pid ${folder}/pid; error_log stderr warn; worker_processes 2;
     events { worker_connections 2048; }
     http { access_log off; ${temp} ${http} }`,
  );
  return start("nginx", ["-p", folder, "-c", join(folder, "nginx.conf")]);
};

/** The text of docs/cdn/nginx.conf for a cache on `port`, with its files in `folder`, in front of the node at `host`. */
export const nginxCacheConfig = (folder, port, host) => {
  const changes = [
    ["/var/cache/nginx/reelmesh", join(folder, "cache")],
    ["127.0.0.1:8080", host],
    ["listen 80;", `listen 127.0.0.1:${port};`],
    ["/etc/nginx/reelmesh-keys*.map", join(folder, "keys*.map")],
  ];
  return changes.reduce((text, [from, to]) => {
    assert.ok(text.includes(from), from);
    return text.replace(from, to);
  }, readFileSync("docs/cdn/nginx.conf", "utf8"));
};
