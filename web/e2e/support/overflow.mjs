// Finds text that overflows, is clipped, or overlaps other text.

/**
 * Returns a description of each problem in the topmost dialog, or else in the page. Runs in the page.
 * Only text that matches `userText` can end in an ellipsis: outside headings, if a tooltip or a link leads to all of it.
 */
export function findOverflow(userText) {
  const root = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body;
  const problems = new Set();
  const report = (element, text, problem) => {
    const { localName, classList } = element.closest("[class]") ?? element;
    problems.add(`"${text.trim().slice(0, 30)}" in ${[localName, ...classList].join(".")} ${problem}`);
  };
  const isShown = (element) =>
    element.checkVisibility({ opacityProperty: true, visibilityProperty: true, contentVisibilityAuto: true });
  const exceedsWidth = (box, outer) => box.left < outer.left - 1 || box.right > outer.right + 1;
  const exceedsHeight = (box, outer) => box.top < outer.top - 1 || box.bottom > outer.bottom + 1;
  const intersect = (a, b) => ({
    left: Math.max(a.left, b.left),
    right: Math.min(a.right, b.right),
    top: Math.max(a.top, b.top),
    bottom: Math.min(a.bottom, b.bottom),
  });
  const hasArea = ({ left, right, top, bottom }) => right - left > 1 && bottom - top > 1;

  /** The boxes that contain an element, innermost first. `isInFlow` is false outside a positioned element. */
  function containersOf(element) {
    const containers = [];
    let [isInFlow, position] = [true, "static"];
    for (let each = element; each !== document.documentElement; each = each.parentElement) {
      const style = getComputedStyle(each);
      // Text for screen readers.
      if (style.clipPath === "inset(50%)") return null;
      if (position === "fixed" || (position === "absolute" && style.position === "static")) continue;
      if (!["inline", "contents"].includes(style.display))
        containers.push({ container: each, style, outer: each.getBoundingClientRect(), isInFlow });
      position = style.position;
      isInFlow &&= !["absolute", "fixed"].includes(position);
    }
    return containers;
  }

  /** Checks one line of text, and returns its visible part. */
  function checkLine(element, text, line, containers) {
    const isUserText = userText.test(text) && !element.closest("h1");
    // The list beside a timeline repeats its names.
    const isAvailable =
      element.closest("a[href], .timeline-clip, .stringout-block") ||
      element.closest("[title]")?.title.includes(text.trim());
    // A line's box is taller than its letters.
    const inset = line.height / 4;
    // A preserved space at the end of a line hangs outside the box.
    const space = getComputedStyle(element).whiteSpace === "pre-wrap" ? inset * 1.5 : 0;
    let box = {
      left: line.left,
      right: line.right - space,
      top: line.top + inset,
      bottom: line.bottom - inset,
    };
    for (const { container, style, outer, isInFlow } of containers) {
      const [isWider, isTaller] = [exceedsWidth(box, outer), exceedsHeight(box, outer)];
      const clips = (overflow) => ["hidden", "clip"].includes(overflow);
      if ((isWider && clips(style.overflowX)) || (isTaller && clips(style.overflowY))) {
        const hasEllipsis = style.textOverflow === "ellipsis" || style.webkitLineClamp !== "none";
        // These rows leave out whole items that don't fit.
        if (container.matches(".marks, .clip-range") && !hasArea(intersect(box, outer))) return null;
        if (!isUserText || !hasEllipsis) report(element, text, "is clipped");
        else if (!isAvailable) report(element, text, "is shortened, and has no tooltip");
      } else if (isWider && style.overflowX !== "visible") {
        if (!container.matches("pre, code, .films")) report(element, text, "scrolls sideways");
      } else if (isInFlow && (isWider || (isTaller && style.overflowY === "visible")))
        report(element, text, "overflows its box");
      if (style.overflow !== "visible") box = intersect(box, outer);
      if (!hasArea(box)) return null;
    }
    if (exceedsWidth(box, { left: 0, right: innerWidth })) report(element, text, "is outside the window");
    return box;
  }

  const lines = [];
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const { parentElement: element, data: text } = node;
    const containers = text.trim() && isShown(element) && containersOf(element);
    if (!containers) continue;
    // Menus and sticky bars cover the page on purpose.
    const layer = containers.find(({ style }) => style.zIndex !== "auto")?.container;
    range.selectNodeContents(node);
    for (const line of range.getClientRects()) {
      const box = line.width > 0 && checkLine(element, text, line, containers);
      if (!box) continue;
      const other = lines.find(
        (it) => it.node !== node && it.layer === layer && hasArea(intersect(it.box, box)),
      );
      if (other) report(element, text, `overlaps "${other.node.data.slice(0, 30)}"`);
      lines.push({ node, layer, box });
    }
  }

  // Placeholders and selected options have no boxes of their own.
  const canvas = new OffscreenCanvas(1, 1).getContext("2d");
  for (const field of root.querySelectorAll("input:placeholder-shown, select")) {
    const text = field.placeholder ?? field.selectedOptions[0]?.text ?? "";
    if (!isShown(field) || userText.test(text)) continue;
    const { fontWeight, fontSize, fontFamily, paddingLeft, paddingRight } = getComputedStyle(field);
    canvas.font = `${fontWeight} ${fontSize} ${fontFamily}`;
    const room = field.clientWidth - Number.parseFloat(paddingLeft) - Number.parseFloat(paddingRight);
    if (canvas.measureText(text).width > room + 1) report(field, text, "is clipped");
  }
  if (document.documentElement.scrollWidth > innerWidth) problems.add("the page scrolls sideways");
  return [...problems];
}
