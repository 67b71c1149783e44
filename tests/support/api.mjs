// Requests to a node or another server.

/** Whether `url` is answered with success; not while its server is away. */
export const isOk = (url) =>
  fetch(url, { signal: AbortSignal.timeout(5000) }).then(
    (answer) => answer.ok,
    () => false,
  );

export const fetchJson = async (url, options) => (await fetch(url, options)).json();

/** Options of `fetch` that create an upload over tus, with its data if `body` is given. */
export const uploadRequest = (filename, length, body) => {
  const headers = {
    "tus-resumable": "1.0.0",
    "upload-length": String(length),
    "upload-metadata": `filename ${Buffer.from(filename).toString("base64")}`,
  };
  if (body) headers["content-type"] = "application/offset+octet-stream";
  return { method: "POST", headers, body };
};
