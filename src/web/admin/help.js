// The manual and the routes of the API. The node serves both, so they match its version and need no internet.
// `#help/operate/backup#restore` shows a heading of docs/operate/backup.md.

import { by, el, fill, help_address, with_code } from "./dom.js";
import * as help_search from "./help_search.js";
import { fetch_without_credentials, refusal_of } from "./http.js";
import { error_text } from "./labels.js";
import { markdown } from "./markdown.js";
import * as views from "./views.js";

/** @typedef {{ tags: string[], summary?: string, description?: string, responses: Record<string, { description?: string }> }} Operation */

const CONTENTS = "docs/README.md";

/** @param {string} path */
async function fetch_text(path) {
  const response = await fetch_without_credentials(path, {});
  if (!response.ok) throw await refusal_of(response);
  return response.text();
}

/**
 * The address at which the node serves a file of the manual.
 * @param {string} path as in the repository
 */
const file_address = (path) => `/page/${path.replace(/^docs\//, "").replaceAll("/", ".")}`;

/**
 * The address for a link or picture on a page.
 * @param {string} page
 * @param {string} target
 */
function resolve(page, target) {
  const { origin, pathname, hash } = new URL(target, `${location.origin}/${page}`);
  if (origin !== location.origin) return target;
  const path = pathname.slice(1);
  return path.endsWith(".md") ? help_address(path + hash) : file_address(path);
}

/**
 * The file of the page that an address names.
 * @param {string} name as `operate/backup`
 */
const page_of = (name) => (name === "CHANGELOG" ? "CHANGELOG.md" : `docs/${name}.md`);

/**
 * The blocks of a page.
 * @param {string} page
 */
export const draw = async (page) => markdown(await fetch_text(file_address(page)), (target) => resolve(page, target));

/** The menu has the headings of the table of contents, and the first link of each of its items. */
async function menu() {
  const blocks = await draw(CONTENTS);
  const entries = blocks.flatMap((block) =>
    block.localName === "h3"
      ? [el("p.quiet", {}, block.textContent)]
      : [...block.querySelectorAll("li > p > a:first-child")],
  );
  return [el("a", { href: help_address(CONTENTS) }, "Contents"), ...entries];
}

/** All pages that the table of contents lists. */
async function read_pages() {
  const [_contents, ...links] = (await menu()).filter((entry) => entry instanceof HTMLAnchorElement);
  return Promise.all(
    links.map(async ({ hash, textContent }) => {
      const blocks = await draw(page_of(hash.replace("#help/", "")));
      return { address: hash, title: textContent, blocks };
    }),
  );
}

/** @param {string} rest */
async function open_page(rest) {
  const is_result = by("help-results").contains(document.activeElement);
  help_search.close();
  const { hash } = location;
  const guides = by("help-guides");
  try {
    if (!guides.children.length) fill(guides, await menu());
    const [name, anchor = ""] = rest.split("#");
    const wanted = page_of(name);
    const page = [...guides.querySelectorAll("a")].some((link) => link.hash === help_address(wanted))
      ? wanted
      : CONTENTS;
    const blocks = await draw(page);
    if (hash !== location.hash) return;
    views.mark_current(guides, help_address(page));
    guides.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
    fill(by("help-text"), blocks);
    // A picture that loads later would move the heading.
    await Promise.allSettled([...by("help-text").querySelectorAll("img")].map((picture) => picture.decode()));
    const heading = by("help-text").querySelector(`[data-anchor="${CSS.escape(anchor)}"]`);
    (heading ?? document.body).scrollIntoView();
    // The chosen result is gone, so the keyboard and a screen reader continue at its heading.
    const start = heading ?? by("help-text").firstElementChild;
    if (is_result && start instanceof HTMLElement) {
      start.tabIndex = -1;
      start.focus({ preventScroll: true });
    }
  } catch (error) {
    if (hash === location.hash) fill(by("help-text"), [el("p.problem", {}, error_text(error))]);
  }
}

/** @param {Operation & { method: string, path: string }} operation */
function route({ method, path, summary = "", description = "", responses }) {
  const answers = Object.entries(responses).map(([status, response]) =>
    el("div", {}, el("dt", {}, status), el("dd", {}, ...with_code(response.description ?? ""))),
  );
  const line = [el("b", {}, method.toUpperCase()), el("code", {}, path), el("span.quiet", {}, ...with_code(summary))];
  return el(
    "details.route",
    {},
    el("summary", {}, ...line),
    el("p", {}, ...with_code(description)),
    el("dl.facts", {}, ...answers),
  );
}

async function routes() {
  /** @type {{ paths: Record<string, Record<string, Operation>> }} */
  const { paths } = JSON.parse(await fetch_text("/api/openapi.json"));
  const all = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ ...operation, method, path })),
  );
  return [...new Set(all.map(({ tags }) => tags[0]))]
    .sort()
    .map((tag) => el("section.panel", {}, el("h2", {}, tag), ...all.filter(({ tags }) => tags[0] === tag).map(route)));
}

export function begin() {
  views.on_open("help", open_page);
  by("help-search").addEventListener("input", () => help_search.search(read_pages));
  by("help-search-form").addEventListener("submit", (event) => {
    event.preventDefault();
    help_search.search(read_pages);
  });
  by("view-help").addEventListener("click", ({ target }) => {
    // A link to the open place does not change the hash, but must close the results too.
    if (target instanceof HTMLAnchorElement && target.hash === location.hash) views.open();
  });
  views.on_open("api", async () =>
    fill(by("api-routes"), await routes().catch((error) => [el("p.problem", {}, error_text(error))])),
  );
}
