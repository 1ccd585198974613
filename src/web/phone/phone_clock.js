// Clocks that show how long a call has lasted, or a caller has waited.

import { el, set_text } from "./dom.js";
import { now_ms } from "./phone_events.js";

/** @param {number} since_ms */
function passed(since_ms) {
  const seconds = Math.max(0, Math.floor((now_ms() - since_ms) / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const two = (/** @type {number} */ n) => String(n).padStart(2, "0");
  return hours ? `${hours}:${two(minutes)}:${two(seconds % 60)}` : `${minutes}:${two(seconds % 60)}`;
}

/** @param {number} since_ms */
export const clock = (since_ms) => el("time.clock", { "data-since": String(since_ms) }, passed(since_ms));

setInterval(() => {
  for (const time of document.querySelectorAll("time")) set_text(time, passed(Number(time.dataset.since)));
}, 1000);
