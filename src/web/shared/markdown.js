// Draws the Markdown that the manual uses: headings, paragraphs, lists, tables, code, links and pictures.

import { el } from "./dom.js";

const ITEM = /^(\*|\d+\.) /;
/** As in CommonMark, only the number 1 begins a list directly below a paragraph. */
const ENDS_PARAGRAPH = /^($|#+ |```|\||\* |1\. )/;

/**
 * The anchor of a heading, as links in the manual write it.
 * @param {string} heading
 */
const anchor_of = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, "")
    .replaceAll(" ", "-");

/** @typedef {(target: string) => string | null} Resolve the address of a link or picture; null: no link or picture */

/**
 * @param {string} text
 * @param {Resolve} resolve
 * @returns {Array<Node | string>}
 */
function inline(text, resolve) {
  return text.split(/(`[^`]+`|\*\*.+?\*\*|\*\w[^*`]*\*|!?\[[^\]]+\]\([^)]+\))/).flatMap((part, at) => {
    if (at % 2 === 0) return [part];
    if (part.startsWith("`")) return [el("code", {}, part.slice(1, -1))];
    if (part.startsWith("**")) return [el("b", {}, ...inline(part.slice(2, -2), resolve))];
    if (part.startsWith("*")) return [el("i", {}, part.slice(1, -1))];
    const [label, target] = part.slice(part.indexOf("[") + 1, -1).split("](");
    const href = resolve(target);
    if (part.startsWith("!")) return href ? [el("img", { src: href, alt: label })] : [];
    return href ? [el("a", { href }, ...inline(label, resolve))] : inline(label, resolve);
  });
}

/**
 * @param {string[]} lines
 * @param {Resolve} resolve
 */
function table([head, , ...body], resolve) {
  /** @param {string} line */
  const cells = (line) =>
    line
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map((cell) => cell.trim().replaceAll("\\|", "|"));
  const labels = cells(head.replaceAll("`", ""));
  /** @type {(line: string, tag: string) => HTMLElement} */
  const row = (line, tag) =>
    el(
      "tr",
      {},
      ...cells(line).map((cell, at) => el(cell ? tag : "td", { "data-label": labels[at] }, ...inline(cell, resolve))),
    );
  return el("table", {}, el("thead", {}, row(head, "th")), el("tbody", {}, ...body.map((line) => row(line, "td"))));
}

/**
 * The blocks of a text. Headings are one level lower than written, because the view has the first.
 * @param {string} text
 * @param {Resolve} resolve
 * @returns {HTMLElement[]}
 */
export function markdown(text, resolve) {
  const lines = text.split("\n");
  /** @param {(line: string) => boolean} belongs */
  const take_while = (belongs) => {
    const end = lines.findIndex((line) => !belongs(line));
    return lines.splice(0, end < 0 ? lines.length : end);
  };
  /** @type {HTMLElement[]} */
  const blocks = [];
  for (let first = lines.shift(); first !== undefined; first = lines.shift()) {
    const [, level, heading] = /^(#{1,5}) (.*)/.exec(first) ?? [];
    const [marker] = ITEM.exec(first) ?? [];
    if (heading) {
      blocks.push(el(`h${level.length + 1}`, { "data-anchor": anchor_of(heading) }, ...inline(heading, resolve)));
    } else if (first.startsWith("```")) {
      blocks.push(el("pre", {}, take_while((line) => !line.startsWith("```")).join("\n")));
      lines.shift();
    } else if (first.startsWith("|")) {
      blocks.push(table([first, ...take_while((line) => line.startsWith("|"))], resolve));
    } else if (marker) {
      const tag = marker === "* " ? "ul" : "ol";
      if (blocks.at(-1)?.localName !== tag) blocks.push(el(tag, { start: tag === "ol" && marker.slice(0, -2) }));
      const indent = new RegExp(`^ {0,${marker.length}}`);
      const more = take_while((line) => !/^\S/.test(line)).map((line) => line.replace(indent, ""));
      blocks.at(-1)?.append(el("li", {}, ...markdown([first.slice(marker.length), ...more].join("\n"), resolve)));
    } else if (first) {
      const paragraph = [first, ...take_while((line) => !ENDS_PARAGRAPH.test(line))];
      blocks.push(el("p", {}, ...inline(paragraph.join(" "), resolve)));
    }
  }
  return blocks;
}
