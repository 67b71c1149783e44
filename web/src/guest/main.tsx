// Mounts the page of a link.

import "./guest.css";
import { h, render } from "preact";
import { posterPainted } from "../lib/posterPainted";
import { App } from "./App";
import { Session, type First } from "./session";
import { loadWords } from "./i18n";
import { parseResponse, routePath, withBase } from "../lib/basePath";
import type { UploadRequest } from "./upload/UploadPage";

function first(): First & { upload?: UploadRequest | null } {
  try {
    return parseResponse(document.getElementById("first")?.textContent ?? "") as First;
  } catch {
    return { review: null, passphrase: false };
  }
}

async function start(root: HTMLElement) {
  const link = withBase(routePath()).replace(/\/$/, "");
  const { upload, ...data } = first();
  if (upload) {
    const [{ UploadPage }] = await Promise.all([import("./upload/UploadPage"), loadWords()]);
    return render(h(UploadPage as never, { link, upload }), root);
  }
  const session = new Session(
    link,
    upload === null ? { review: null, passphrase: false, ended: true } : data,
  );
  await loadWords();
  render(h(App as never, { session }), root);
  await posterPainted();
  session.start();
}

const root = document.getElementById("root");
if (root) void start(root);
