// Mounts the page of a link.

import "./guest.css";
import { h, render } from "preact";
import { App } from "./App";
import { Session, type First } from "./session";
import { loadWords } from "./i18n";

function first(): First {
  try {
    return JSON.parse(document.getElementById("first")?.textContent ?? "") as First;
  } catch {
    return { review: null, passphrase: false };
  }
}

/** The node has drawn the first picture: it stays until the whole page can take its place at once. */
async function start(drawn: HTMLElement) {
  const session = new Session(location.pathname.replace(/\/$/, ""), first());
  await loadWords();
  const page = document.createElement("div");
  page.className = "arriving";
  drawn.after(page);
  await nextTask();
  render(h(App as never, { session }), page);
  await page
    .querySelector<HTMLImageElement>(".poster")
    ?.decode()
    .catch(() => undefined);
  drawn.remove();
  page.className = "";
  session.start();
}

/** Lets the browser react to fingers and paint between two long steps. */
const nextTask = () => new Promise((resolve) => setTimeout(resolve));

const root = document.getElementById("root");
if (root) void start(root);
