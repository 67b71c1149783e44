// Mounts the page of a link.

import "./guest.css";
import { h, render } from "preact";
import { posterPainted } from "../lib/posterPainted";
import { App } from "./App";
import { Session, type First } from "./session";
import { loadWords } from "./i18n";
import { parseResponse, routePath, withBase } from "../lib/basePath";

function first(): First {
  try {
    return parseResponse(document.getElementById("first")?.textContent ?? "") as First;
  } catch {
    return { review: null, passphrase: false };
  }
}

async function start(root: HTMLElement) {
  const session = new Session(withBase(routePath()).replace(/\/$/, ""), first());
  await loadWords();
  render(h(App as never, { session }), root);
  await posterPainted();
  session.start();
}

const root = document.getElementById("root");
if (root) void start(root);
