// Turns a Markdown page into HTML with GitHub's anchors, and into sections for the search.

import Slugger from "github-slugger";
import MarkdownIt from "markdown-it";

const markdown = new MarkdownIt({ html: true });
export const { escapeHtml } = markdown.utils;

// Elements that scroll must be reachable by keyboard.
Object.assign(markdown.renderer.rules, {
  table_open: () => '<div class="table" tabindex="0"><table>',
  table_close: () => "</table></div>",
  fence: (tokens, index) => `<pre tabindex="0"><code>${escapeHtml(tokens[index].content)}</code></pre>`,
});

// Comments are for the guides' tests and for contributors.
const withoutComments = (tokens, index) => tokens[index].content.replace(/<!--.*?-->/gs, "");
Object.assign(markdown.renderer.rules, { html_block: withoutComments, html_inline: withoutComments });

/** An error code, a setting, a metric or an alert. A table row that starts with one gets it as its anchor. */
const IDENTIFIER = /^`([a-z][\w.]+)`(, `[\w.]+`)*$/i;

/** `resolve` returns the URL for a link, or null if its target is not in the manual. */
export function parse(text, resolve) {
  const tokens = markdown.parse(text, {});
  for (const { children } of tokens) if (children) rewriteLinks(children, resolve);

  const headings = addAnchors(tokens);
  return {
    title: headings[0]?.title ?? "",
    headings,
    sections: sections(tokens),
    groups: linkGroups(tokens),
    html: markdown.renderer.render(tokens, markdown.options, {}),
  };
}

function rewriteLinks(tokens, resolve) {
  for (const [index, token] of tokens.entries()) {
    if (token.type === "image") token.attrSet("src", resolve(token.attrGet("src")) ?? "");
    if (token.type !== "link_open") continue;

    const url = resolve(token.attrGet("href"));
    if (url) {
      token.attrSet("href", url);
    } else {
      token.hidden = true;
      tokens.slice(index).find(({ type }) => type === "link_close").hidden = true;
    }
  }
}

/** Returns the headings. They take their anchors before the rows, because Markdown links refer to them. */
function addAnchors(tokens) {
  const slugger = new Slugger();
  const headings = [];
  for (const [index, token] of tokens.entries()) {
    if (token.type !== "heading_open") continue;
    const title = plainText(tokens[index + 1]);
    const anchor = slugger.slug(title);
    token.attrSet("id", anchor);
    headings.push({ tag: token.tag, title, anchor });
  }
  for (const [index, token] of tokens.entries()) {
    const name = token.type === "tr_open" && IDENTIFIER.exec(tokens[index + 2].content)?.[1];
    if (name) token.attrSet("id", slugger.slug(name, true));
  }
  return headings;
}

/** One section for each heading, and one for each table row with an anchor. */
function sections(tokens) {
  const found = [];
  let section;
  let row;
  for (const token of tokens) {
    const anchor = token.attrGet("id");
    if (token.type === "heading_open") {
      section = { anchor, title: "", text: "" };
      found.push(section);
    } else if (anchor) {
      row = { anchor, title: "", text: "", parent: section?.title };
      found.push(row);
    }

    const current = row ?? section;
    if (!current) continue;
    if (token.type === "inline" && !current.title) current.title = plainText(token);
    else if (token.type === "inline") current.text += `${plainText(token)} `;
    else if (token.type === "fence" && token.info !== "text") current.text += token.content;
    else if (token.type === "paragraph_close" || token.type === "tr_close") current.text += "\n";
    if (token.type === "tr_close") row = undefined;
  }
  return found;
}

/**
 * The links that start table rows or list items; those of the index are the navigation.
 * A group is named after its heading, or after its first column if the heading has several tables.
 */
function linkGroups(tokens) {
  const groups = [];
  let heading;
  for (const [index, { type }] of tokens.entries()) {
    if (type === "heading_open") heading = plainText(tokens[index + 1]);
    if (type === "thead_open") groups.push({ heading, column: plainText(tokens[index + 3]), links: [] });
    if (type.endsWith("_list_open")) groups.push({ heading, column: heading, links: [] });
    if (type !== "tr_open" && type !== "list_item_open") continue;

    const children = tokens[index + 2]?.children;
    if (children?.[0]?.type !== "link_open" || children[0].hidden) continue;
    const end = children.findIndex((child) => child.type === "link_close");
    const title = plainText({ children: children.slice(0, end) });
    groups.at(-1).links.push({ url: children[0].attrGet("href"), title });
  }

  const isShared = (name) => groups.filter((group) => group.heading === name).length > 1;
  return groups
    .filter(({ links }) => links.length > 0)
    .map(({ heading, column, links }) => ({ title: isShared(heading) ? column : heading, links }));
}

const plainText = ({ children }) =>
  children
    .filter(({ type }) => type !== "html_inline")
    .map(({ type, content }) => (type === "softbreak" ? "\n" : content))
    .join("");
