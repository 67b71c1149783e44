// The HTML around each page of the manual. It has no inline scripts, which the node's CSP forbids.

import { escapeHtml } from "./markdown.mjs";
import { relative } from "./site.mjs";

export function layout({ url, title, headings, navigation, content }) {
  const to = (target) => escapeHtml(relative(url, target));
  const link = (page) =>
    `<a href="${to(page.url)}"${page.url === url ? ' aria-current="page"' : ""}>${escapeHtml(page.title)}</a>`;
  const groups = navigation.map(
    (group) => `<p>${escapeHtml(group.title)}</p>${group.links.map(link).join("")}`,
  );
  const outline = headings
    .filter(({ tag }) => tag === "h2" || tag === "h3")
    .map(({ tag, anchor, title }) => `<a class="${tag}" href="#${anchor}">${escapeHtml(title)}</a>`);

  // The layout's IDs contain a colon, so that no heading can have the same one.
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)} · Reelmesh</title>
<link rel="icon" href="${to("favicon.svg")}">
<script src="${to("theme.js")}"></script>
<link rel="stylesheet" href="${to("manual.css")}">
<script type="module" src="${to("manual.js")}"></script>
</head>
<body>
<a class="skip" href="#manual:content">Skip to content</a>
<header>
<a class="brand" href="${to("index.html")}"><img src="${to("favicon.svg")}" alt="" width="24" height="24">Manual</a>
<form role="search">
<input type="search" name="q" aria-label="Search the manual" placeholder="Search" autocomplete="off" maxlength="200">
<div class="results" hidden><p role="status"></p><ol></ol></div>
</form>
<a class="app" href="${"../".repeat(url.split("/").length)}">Open Reelmesh</a>
<button type="button" aria-expanded="false">Menu</button>
</header>
<nav class="pages" aria-label="Pages">${groups.join("")}</nav>
<main id="manual:content">${content}</main>
${outline.length > 0 ? `<nav class="outline" aria-label="On this page"><p>On this page</p>${outline.join("")}</nav>` : ""}
</body>
</html>
`;
}
