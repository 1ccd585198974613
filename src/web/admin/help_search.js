// Searches the manual. A section matches if the stem of each word of the query begins one of its words. The filler
// words of a question do not count. Matches in headings rank first, and a term of the glossary counts as a heading of
// the section that it links to. Within a rank, pages whose title matches come first, then the manual's order.

import { by, el, fill, help_address, set_text } from "./dom.js";
import { error_text } from "./labels.js";

/** @typedef {{ address: string, title: string, blocks: HTMLElement[] }} ManualPage a page as Help draws it */

/**
 * A heading, and the text up to the next one.
 * @typedef {object} Section
 * @property {string} address
 * @property {string} title
 * @property {string[]} passages its paragraphs, rows and code blocks
 * @property {string} heading_words
 * @property {string} page_words those of its page's title
 * @property {string} text_words
 */

const GLOSSARY = help_address("docs/reference/glossary.md");
const RESULTS_MAX = 20;
const SNIPPET_WORDS_MAX = 30;
const WORDS_BEFORE_MATCH = 10;
const FILLER_WORDS = new Set(
  `a an the i my me we our you your it its this that there how what why when where which who do does did can could should
  must will would is are was were be have has want need to of for on at with from and or if please`.split(/\s+/),
);
/** English endings. At least three letters stay before one. */
const ENDING = /(?<=\p{L}{3})(?:ations?|ings?|ie[sd]|e[sd]|(?<!s)s|e|y)$/u;
/** If no section has all words of a query with at least this many, one of them may be missing. */
const LOOSE_FROM_WORDS = 3;

/** @type {Promise<Section[]> | null} */
let index = null;

/**
 * The form in which texts are compared: in lower case, without punctuation, and with a space around each word.
 * @param {string} text
 */
const words_of = (text) => ` ${text.toLowerCase()} `.replace(/[^\p{L}\p{N}]+/gu, " ");

/**
 * Whether each word of the query begins one of these words.
 * @param {string} words
 * @param {string[]} query
 */
const has_all = (words, query) => query.every((word) => words.includes(` ${word}`));

/**
 * The part that the forms of a word share: "upgrad" for "upgrading", and "stop" for "stopped".
 * @param {string} word
 */
function stem_of(word) {
  const stem = word.replace(ENDING, "");
  return stem === word ? word : stem.replace(/(?<=\p{L}{2}([gmnprt]))\1$/u, "");
}

/**
 * The stems of the words that count.
 * @param {string[]} query
 */
function stems_of(query) {
  const telling = query.filter((word) => !FILLER_WORDS.has(word));
  return (telling.length ? telling : query).map(stem_of);
}

/** @param {Element} block */
function passages_of(block) {
  if (block.matches("p, pre")) return [block.textContent];
  const passages = [];
  for (const part of block.querySelectorAll("p, pre, tbody tr")) {
    const cells = part.localName === "tr" ? [...part.children] : [part];
    passages.push(cells.map((cell) => cell.textContent).join(" · "));
  }
  return passages;
}

/** @param {ManualPage} page */
function sections_of(page) {
  /** @type {Section[]} */
  const sections = [];
  for (const block of page.blocks) {
    const last = sections.at(-1);
    if (block.dataset.anchor !== undefined) {
      sections.push({
        address: last ? `${page.address}#${block.dataset.anchor}` : page.address,
        title: last ? `${page.title} › ${block.textContent}` : block.textContent,
        passages: [],
        heading_words: words_of(block.textContent),
        page_words: words_of(page.title),
        text_words: words_of(page.title),
      });
    } else if (last) {
      const passages = passages_of(block);
      last.passages.push(...passages);
      last.text_words += words_of(passages.join(" "));
    }
  }
  return sections;
}

/** @param {ManualPage[]} pages */
function index_of(pages) {
  const sections = pages.flatMap(sections_of);
  const glossary = pages.find((page) => page.address === GLOSSARY);
  for (const block of glossary?.blocks ?? []) {
    for (const link of block.querySelectorAll("a")) {
      const term = link.closest("tr")?.cells[0].textContent;
      const target = sections.find((section) => section.address === link.hash);
      if (term && target) target.heading_words += words_of(`${term} ${link.textContent}`);
    }
  }
  return sections;
}

/**
 * The matching sections, the best first.
 * @param {Section[]} sections
 * @param {string[]} query
 */
function find(sections, query) {
  const phrase = ` ${query.join(" ")} `;
  const stems = stems_of(query);
  const count_in = (/** @type {string} */ words) => stems.filter((stem) => has_all(words, [stem])).length;
  /** @type {Section[][]} */
  const ranks = [[], [], [], [], [], []];
  /** @type {Section[]} */
  const loose = [];
  for (const section of sections) {
    const { heading_words, page_words, text_words } = section;
    const count = count_in(heading_words + text_words);
    if (heading_words.includes(phrase)) ranks[0].push(section);
    else if (has_all(heading_words, query)) ranks[1].push(section);
    else if (has_all(heading_words, stems)) ranks[2].push(section);
    else if (count_in(heading_words) > 0 && has_all(heading_words + page_words, stems)) ranks[3].push(section);
    else if (text_words.includes(phrase)) ranks[4].push(section);
    else if (count === stems.length) ranks[5].push(section);
    else if (count === stems.length - 1 && stems.length >= LOOSE_FROM_WORDS) loose.push(section);
  }
  const score = (/** @type {Section} */ section) => count_in(section.heading_words) + count_in(section.page_words);
  for (const rank of [...ranks, loose]) rank.sort((one, other) => score(other) - score(one));
  return ranks.some((rank) => rank.length) ? ranks.flat() : loose;
}

/**
 * The words around the first match, or else the beginning of the section.
 * @param {Section} section
 * @param {string[]} query
 */
function snippet({ passages }, query) {
  const is_match = (/** @type {string} */ text) => query.some((word) => has_all(words_of(text), [word]));
  const best = passages.find((passage) => has_all(words_of(passage), query)) ?? passages.find(is_match);
  const words = (best ?? passages[0] ?? "").split(/\s+/);
  const start = Math.max(0, words.findIndex(is_match) - WORDS_BEFORE_MATCH);
  const end = start + SNIPPET_WORDS_MAX;
  const shown = el("p", {}, start > 0 ? "… " : "");
  for (const word of words.slice(start, end)) shown.append(is_match(word) ? el("b", {}, word) : word, " ");
  if (end < words.length) shown.append("…");
  return shown;
}

/**
 * @param {number} count
 * @param {string} typed
 */
function summary(count, typed) {
  if (count === 0) return `No section matches “${typed}”.`;
  if (count === 1) return "1 section matches.";
  if (count <= RESULTS_MAX) return `${count} sections match.`;
  return `${count} sections match. These are the first ${RESULTS_MAX}.`;
}

/**
 * @param {string} status
 * @param {HTMLElement[]} results
 */
function show(status, results = []) {
  set_text(by("help-search-status"), status);
  fill(by("help-results"), results);
  by("help-results").hidden = results.length === 0;
  by("help-text").hidden = results.length > 0;
}

/** Shows the open page again. The query stays in its field, so Enter repeats the search. */
export const close = () => show("");

/**
 * Shows the results for the text in the field. The first search reads the manual.
 * @param {() => Promise<ManualPage[]>} read_pages
 */
export async function search(read_pages) {
  if (!index) {
    show("Searching …");
    index = read_pages().then(index_of);
  }
  let sections;
  try {
    sections = await index;
  } catch (error) {
    index = null;
    show(error_text(error));
    return;
  }
  // The field is read after the wait, because the user may have typed more.
  const typed = by("help-search").value.trim();
  const query = words_of(typed).split(" ").filter(Boolean);
  const found = query.length ? find(sections, query) : [];
  const results = [];
  for (const section of found.slice(0, RESULTS_MAX)) {
    results.push(el("li", {}, el("a", { href: section.address }, section.title), snippet(section, stems_of(query))));
  }
  show(typed && summary(found.length, typed), results);
}
