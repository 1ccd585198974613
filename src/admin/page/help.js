// The guides and the routes of the API. The node serves both, so they match its version and need no internet.

import { by, el, fill, with_code } from "./dom.js";
import { fetch_without_credentials, refusal_of } from "./http.js";
import { error_text } from "./labels.js";
import { markdown } from "./markdown.js";
import * as views from "./views.js";

/** @typedef {{ tags: string[], summary?: string, description?: string, responses: Record<string, { description?: string }> }} Operation */

/** The titles of the guides, by the names of their files. */
const GUIDES = new Map([
  ["INSTALL", "Installation"],
  ["SETTINGS", "Settings"],
  ["ADVANCED", "Advanced installation"],
  ["PHONES", "Phone systems"],
  ["USERS", "Users"],
  ["ACTIVE_DIRECTORY", "Active Directory"],
  ["LYNC", "Lync"],
  ["MY_PHONE", "Phone page"],
  ["CALLS", "Watched phones"],
  ["CRM", "CRM"],
  ["PHONE_GUIDE", "For office users"],
  ["PRESENCE", "Presence"],
  ["TEAMS", "Microsoft Teams"],
  ["TRUNK", "Trunk"],
  ["WEBHOOKS", "Webhooks"],
  ["RUNBOOK", "Alerts"],
  ["SIZING", "Sizing"],
  ["UPGRADE", "Upgrade and backup"],
  ["SECURITY", "Security"],
  ["REFERENCE", "Reference"],
  ["GLOSSARY", "Glossary"],
]);

/** @param {string} path */
async function fetch_text(path) {
  const response = await fetch_without_credentials(path, {});
  if (!response.ok) throw await refusal_of(response);
  return response.text();
}

/** @param {string} rest `PHONES`, or `PHONES/numbers` for one of its headings */
async function open_guide(rest) {
  const [wanted, anchor] = rest.split("/");
  const name = GUIDES.has(wanted) ? wanted : "INSTALL";
  views.mark_current(by("help-guides"), `#help/${name}`);
  /** @param {string} target */
  const resolve = (target) => {
    const [file, heading = ""] = target.split("#");
    const guide = file.replace(/\.md$/, "") || name;
    return GUIDES.has(guide) ? `#help/${guide}/${heading}` : null;
  };
  const { hash } = location;
  const text = await fetch_text(`/page/${name}.md`).catch(error_text);
  if (hash !== location.hash) return;
  fill(by("help-text"), markdown(text, resolve));
  (by("help-text").querySelector(`[data-anchor="${CSS.escape(anchor ?? "")}"]`) ?? document.body).scrollIntoView();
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
  fill(
    by("help-guides"),
    [...GUIDES].map(([name, title]) => el("a", { href: `#help/${name}` }, title)),
  );
  views.on_open("help", open_guide);
  views.on_open("api", async () =>
    fill(by("api-routes"), await routes().catch((error) => [el("p.problem", {}, error_text(error))])),
  );
}
