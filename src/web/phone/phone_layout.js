// A click acts on the control that the person has aimed at, whatever changes on the page meanwhile.
//
// 1. The control under the mouse keeps its place. If something appears above it, its pane scrolls by that height. If
//    something disappears, a gap remains. Both are undone when the mouse leaves the pane. A list that is at its top does
//    not scroll for its own new rows, because a resting mouse must not hide them.
// 2. A control that takes the place of another one ignores clicks for a moment. This protects a finger, whose target is
//    not known before the tap, and a click on a control that no longer exists.
//
// The keyboard needs neither rule, because the focus stays on its element: see `update` in phone_lists.js.

const CONTROLS = "button, a, input, label";
/** The time that a person needs to notice a change and to stop a click. */
export const REACTION_MS = 700;
/** Smaller distances are rounding errors. */
const TOLERANCE_PX = 1;

/** @typedef {Map<HTMLElement, DOMRect>} Places */

/** Null: there is no mouse over the page. @type {{ x: number, y: number } | null} */
let mouse = null;

/**
 * Sets a length until the result is cancelled. It is an animation without a duration, because the pages have no inline styles.
 * @param {HTMLElement} element
 * @param {"marginTop" | "--scroll-height"} property
 * @param {number} length_px
 */
function hold_length(element, property, length_px) {
  const frame = { [property]: `${length_px}px` };
  return element.animate([frame, frame], { fill: "both" });
}

/** A pane that is scrolled or padded to keep a control in its place. */
class PinnedPane {
  /** The gap above the control. @type {Animation | undefined} */
  #gap;
  /** The length that the pane needs to scroll far enough. @type {Animation | undefined} */
  #scroll_height;
  /** The scroll position that the person has chosen. */
  #chosen_top = 0;
  /** The scroll position after the last correction. */
  #corrected_top = NaN;

  /** @param {HTMLElement} element */
  constructor(element) {
    this.element = element;
  }

  /**
   * @param {HTMLElement} control
   * @param {() => void} change
   */
  keep_during(control, change) {
    const pane = this.element;
    if (pane.scrollTop !== this.#corrected_top) this.#chosen_top = pane.scrollTop;
    const { left } = control.getBoundingClientRect();
    /** The control and its ancestors, from the inside out. @type {Map<HTMLElement, number>} */
    const tops = new Map();
    for (let one = control; one !== pane; one = one.parentElement ?? pane) tops.set(one, top_of(one));
    const shift_of = (/** @type {HTMLElement} */ one) => top_of(one) - (tops.get(one) ?? 0);
    const list = this.#chosen_top < TOLERANCE_PX ? control.closest("section.pane") : null;
    const depth_in_list = () => (list ? top_of(control) - top_of(list) : 0);
    const former_depth = depth_in_list();

    change();
    const has_moved_vertically = shift_of(control) !== 0 && control.getBoundingClientRect().left === left;
    if (control.offsetParent && has_moved_vertically) {
      this.#gap?.cancel();
      const new_rows_px = Math.max(0, depth_in_list() - former_depth);
      this.#scroll_by(shift_of(control) - new_rows_px);
      const below_gap = [...tops.keys()].findLast((one) => shift_of(one) < -TOLERANCE_PX);
      if (below_gap) this.#gap = hold_length(below_gap, "marginTop", -shift_of(control));
    }
    this.#corrected_top = pane.scrollTop;
  }

  /** Lengthens the pane if its content is too short for that. @param {number} distance_px */
  #scroll_by(distance_px) {
    const top = Math.round(this.element.scrollTop + distance_px);
    const height_px = top + this.element.clientHeight;
    this.#scroll_height?.cancel();
    this.#scroll_height = hold_length(this.element, "--scroll-height", height_px);
    this.element.scrollTop = top;
  }

  release() {
    if (this.element.scrollTop === this.#corrected_top) this.element.scrollTop = this.#chosen_top;
    this.#scroll_height?.cancel();
    this.#gap?.cancel();
  }
}

/** @type {PinnedPane | null} */
let pinned = null;

/** @param {Element} element */
const top_of = (element) => element.getBoundingClientRect().top;

/** The nearest ancestor that scrolls. @param {HTMLElement} element */
function pane_of(element) {
  for (let one = element.parentElement; one; one = one.parentElement)
    if (getComputedStyle(one).overflowY === "auto") return one;
  return document.documentElement;
}

/** Between two controls of a row, it is the row. */
function control_under_mouse() {
  const control = mouse && document.elementFromPoint(mouse.x, mouse.y)?.closest(`${CONTROLS}, li`);
  return control instanceof HTMLElement ? control : null;
}

/** The controls in the window. An open dialog makes all others inert. */
function places_of_controls() {
  /** @type {Places} */
  const places = new Map();
  for (const control of (document.querySelector("dialog[open]") ?? document).querySelectorAll(CONTROLS)) {
    const place = control.getBoundingClientRect();
    if (control instanceof HTMLElement && place.bottom > 0 && place.top < innerHeight) places.set(control, place);
  }
  return places;
}

/** @type {(one: DOMRect, other: DOMRect | undefined) => boolean} */
const overlaps = (one, other) =>
  other !== undefined &&
  Math.min(one.right, other.right) - Math.max(one.left, other.left) > TOLERANCE_PX &&
  Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > TOLERANCE_PX;

/** Applies the second rule. @param {() => void} change */
function guard_during(change) {
  const before = places_of_controls();
  change();
  const after = places_of_controls();
  for (const [control, place] of after) {
    for (const [former, former_place] of before) {
      if (!overlaps(place, former_place)) continue;
      // A control overlaps itself and its label both before and after the change.
      if (overlaps(former_place, before.get(control)) && overlaps(place, after.get(former))) continue;
      clearTimeout(Number(control.dataset.moving));
      control.dataset.moving = String(setTimeout(() => delete control.dataset.moving, REACTION_MS));
    }
  }
}

function release() {
  pinned?.release();
  pinned = null;
}

/**
 * Changes the page by both rules. Use it for everything that a node or a timer causes.
 * @param {() => void} change
 */
export function redraw(change) {
  // A hidden page gets no clicks, and its timers are late.
  if (document.hidden) return change();
  guard_during(() => {
    const control = control_under_mouse();
    if (!control || pane_of(control) !== pinned?.element) release();
    if (!control) return change();
    pinned ??= new PinnedPane(pane_of(control));
    pinned.keep_during(control, change);
  });
}

/**
 * Scrolls to something that the person must see. Only the second rule applies.
 * @param {Element} element
 */
export function reveal(element) {
  guard_during(() => element.scrollIntoView({ block: "nearest" }));
}

function forget_mouse() {
  mouse = null;
  if (pinned) guard_during(release);
}

addEventListener("pointermove", ({ pointerType, clientX, clientY, target }) => {
  if (pointerType === "touch") return;
  mouse = { x: clientX, y: clientY };
  if (pinned && target instanceof Node && !pinned.element.contains(target)) guard_during(release);
});
document.documentElement.addEventListener("pointerleave", forget_mouse);
// A person who types does not aim, and a resting mouse must not scroll new callers out of sight.
addEventListener("keydown", forget_mouse);
