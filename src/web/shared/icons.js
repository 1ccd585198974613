// The line icons of both pages.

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
  send: "M21 3L3 10l7 4 4 7zM21 3L10 14",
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
  handset:
    "M6.6 10.8a15 15 0 0 0 6.6 6.6l2.2-2.2a1 1 0 0 1 1-.25 11.4 11.4 0 0 0 3.6.57 1 1 0 0 1 1 1V20a1 1 0 0 1-1 1A17 17 0 0 1 3 4a1 1 0 0 1 1-1h3.5a1 1 0 0 1 1 1c0 1.25.2 2.45.57 3.57a1 1 0 0 1-.25 1z",
  pause: "M7 5h3v14H7zM14 5h3v14h-3z",
  play: "M8 5v14l11-7z",
  onward: "M4 19v-3a6 6 0 0 1 6-6h10M15 5l5 5-5 5",
  keypad: [5, 11.5, 18].flatMap((x, _, all) => all.map((y) => `M${x} ${y}h1v1h-1z`)).join(""),
  incoming: "M17 7L7 17M7 9v8h8",
  outgoing: "M7 17L17 7M9 7h8v8",
  missed: "M21 8l-8 9-9-9M4 14V8h6",
  star: "M12 3.5l2.7 5.5 6 .9-4.4 4.2 1.1 6-5.4-2.8-5.4 2.8 1.1-6L3.3 9.9l6-.9z",
  outside: "M14 4h6v6M20 4l-9 9M18 14v6H4V6h6",
  voicemail: "M6 16a4 4 0 1 1 0-8 4 4 0 0 1 0 8h12a4 4 0 1 0 0-8 4 4 0 0 0 0 8",
  moon: "M20 14.5A8.5 8.5 0 1 1 9.5 4 7.5 7.5 0 0 0 20 14.5z",
  pen: "M4 20l1-4L16 5l3 3L8 19zM14 7l3 3",
  message: "M4 5h16v11H10l-4 4v-4H4zM8 9h8M8 12h5",
  bell: "M4 17h16l-2-3V9A6 6 0 0 0 6 9v5zM10 20.5h4",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export function icon(name) {
  const made = shape(PATHS[name]);
  made.classList.add("icon");
  return made;
}

/** Puts an icon into each element of the page that names one. */
export function begin() {
  for (const element of document.querySelectorAll("[data-icon]"))
    element.prepend(icon(/** @type {IconName} */ (element.getAttribute("data-icon"))));
}
