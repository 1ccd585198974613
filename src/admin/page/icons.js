// The line icons of the admin page.

import { shape } from "./dom.js";

const CIRCLE = "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z";

const PATHS = {
  overview: "M4 4h6v9H4zM14 4h6v5h-6zM14 13h6v7h-6zM4 17h6v3H4z",
  users:
    "M9 4a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7zM2.5 20a6.5 6 0 0 1 13 0M16 4.3a3.5 3.5 0 0 1 0 6.4M18 14.7a6 6 0 0 1 3.5 5.3",
  person: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM5 21a7 6 0 0 1 14 0",
  book: "M5 19V5a2 2 0 0 1 2-2h12v18H7a2 2 0 0 1 0-4h12M9 7h6M9 11h4",
  phone: "M4 4h4l2 5-2 2a12 12 0 0 0 5 5l2-2 5 2v4A16 16 0 0 1 4 4z",
  history: `${CIRCLE}M12 7v5l3 2`,
  settings: "M4 6h9M17 6h3M13 4v4h4V4zM4 12h3M11 12h9M7 10v4h4v-4zM4 18h9M17 18h3M13 16v4h4v-4z",
  flag: "M5 21V4h14l-3 4.5 3 4.5H5",
  help: `${CIRCLE}M9.5 9.5a2.5 2.5 0 1 1 3.5 2.3c-.7.4-1 .9-1 1.7M12 16.7v.1`,
  code: "M8 7l-5 5 5 5M16 7l5 5-5 5M13.5 5l-3 14",
  search: "M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM16 16l4 4",
  tree: "M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4",
  menu: "M4 6h16M4 12h16M4 18h16",
  add: "M12 5v14M5 12h14",
  remove: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5",
  up: "M12 19V5M6 11l6-6 6 6",
  down: "M12 5v14M6 13l6 6 6-6",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export function icon(name) {
  const made = shape(PATHS[name]);
  made.classList.add("icon");
  return made;
}

/** Puts an icon into each element of index.html that names one. */
export function begin() {
  for (const element of document.querySelectorAll("[data-icon]"))
    element.prepend(icon(/** @type {IconName} */ (element.getAttribute("data-icon"))));
}
