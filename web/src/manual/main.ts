// The script of the manual's pages: the search box, and the menu on phones.

import "../ui/styles/tokens.css";
import "./manual.css";
import { createSearch, excerpt, termsOf, type Hit } from "./search";

const form = find("header form");
const input = find<HTMLInputElement>("header input");
const results = find(".results");
const status = find(".results p");
const list = find(".results ol");
const menu = find("header button");
const home = find<HTMLAnchorElement>(".brand").href;

let search: ReturnType<typeof createSearch> | undefined;

input.addEventListener("focus", showResults);
input.addEventListener("input", showResults);
form.addEventListener("keydown", onResultsKey);
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  await showResults();
  list.querySelector("a")?.click();
});
list.addEventListener("click", () => {
  results.hidden = true;
  menu.setAttribute("aria-expanded", "false");
});
for (const type of ["pointerdown", "focusin"]) {
  document.addEventListener(type, ({ target }) => {
    if (!form.contains(target as Node)) results.hidden = true;
  });
}
document.addEventListener("keydown", (event) => {
  const isShortcut = event.ctrlKey || event.metaKey ? event.key === "k" : event.key === "/";
  if (!isShortcut || event.target === input) return;
  event.preventDefault();
  input.focus();
});
menu.addEventListener("click", () => {
  menu.setAttribute("aria-expanded", String(menu.getAttribute("aria-expanded") !== "true"));
});

const currentPage = document.querySelector<HTMLElement>("[aria-current]");
if (currentPage) find(".pages").scrollTop = currentPage.offsetTop - innerHeight / 2;

function find<T extends HTMLElement>(selector: string): T {
  const found = document.querySelector<T>(selector);
  if (!found) throw new Error(`The layout has no ${selector}.`);
  return found;
}

async function showResults() {
  results.hidden = input.value.trim() === "";
  if (!search) {
    status.textContent = "Searching…";
    search = fetch(new URL("search.json", home))
      .then((response) => response.json())
      .then(createSearch);
  }
  try {
    const hits = (await search)(input.value);
    status.textContent = hits.length > 0 ? "Best matches" : "No results. Try other words, in English.";
    list.replaceChildren(...hits.map(resultItem));
  } catch {
    search = undefined;
    status.textContent = "Couldn't load the search index. Check your connection, then press Enter.";
  }
}

function resultItem(hit: Hit) {
  const path = [...new Set([hit.page, hit.parent, hit.title])].filter(Boolean).join(" › ");
  const words = excerpt(hit)
    .split(/(\w+)/)
    .map((word) => (termsOf(word).some((term) => hit.terms.has(term)) ? element("mark", word) : word));
  const link = element("a", element("strong", path), ...words);
  link.setAttribute("href", new URL(hit.url, home).href);
  return element("li", link);
}

function element(tag: string, ...children: (Node | string)[]) {
  const created = document.createElement(tag);
  created.append(...children);
  return created;
}

function onResultsKey(event: KeyboardEvent) {
  if (event.key === "Escape") {
    input.focus();
    results.hidden = true;
  } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    event.preventDefault();
    const stops: HTMLElement[] = [input, ...list.querySelectorAll("a")];
    stops[stops.indexOf(event.target as HTMLElement) + (event.key === "ArrowDown" ? 1 : -1)]?.focus();
  }
}
