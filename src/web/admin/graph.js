// Graphs as plain SVG, with a cursor for mouse and keyboard, and a table of the same data.

import { el, fill, set_text } from "./dom.js";

/**
 * One line, area or row of bars. `tone`: which of the colours in history.css.
 * @typedef {{ name: string, tone: string, values: number[] }} Series
 */
/**
 * `when` names a point in time, `tick` gives its label on the axis or nothing.
 * @typedef {{ at_ms: number[], series: Series[], when: (at_ms: number) => string, tick: (at_ms: number) => string }} Data
 */

const SVG = "http://www.w3.org/2000/svg";
const HEIGHT = 150;
const [LEFT, RIGHT, TOP, BOTTOM] = [44, 8, 8, 20];
/** Least distance between two labels of the axis. */
const TICK_WIDTH = 52;
/** Page up and page down move this part of the way. */
const JUMP = 10;

/**
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 * @param {string} text
 */
function draw(tag, attributes, text = "") {
  const made = document.createElementNS(SVG, tag);
  for (const [name, value] of Object.entries(attributes))
    made.setAttribute(name, typeof value === "number" ? `${Math.round(value * 10) / 10}` : value);
  made.textContent = text;
  return made;
}

/**
 * The end of the axis: a round number that divides by two.
 * @param {number} highest
 */
export function top_of(highest) {
  if (highest <= 2) return 2;
  const size = 10 ** Math.floor(Math.log10(highest));
  const steps = size === 1 ? [2, 4, 6, 8, 10] : [1, 2, 3, 4, 5, 6, 8, 10];
  return (steps.find((step) => step * size >= highest) ?? 10) * size;
}

/** @param {number} number */
const short = (number) => (number >= 10000 ? `${number / 1000}k` : number.toLocaleString("en"));

/** @param {Data} data */
const sums = ({ at_ms, series }) => at_ms.map((_, at) => series.reduce((sum, one) => sum + one.values[at], 0));

/**
 * @param {Data} data
 * @param {"area" | "bars"} shape
 * @param {number} width
 * @param {number} chosen the point with the cursor; -1: none
 */
function shapes(data, shape, width, chosen) {
  const { at_ms, series, tick } = data;
  const count = at_ms.length;
  const top = top_of(Math.max(...sums(data), 0));
  const step = (width - LEFT - RIGHT) / count;
  /** @param {number} at */
  const x = (at) => LEFT + at * step;
  /** @param {number} value */
  const y = (value) => TOP + (HEIGHT - TOP - BOTTOM) * (1 - value / top);
  const made = [0, top / 2, top].flatMap((value) => [
    draw("line", { class: "grid", x1: LEFT, x2: width - RIGHT, y1: y(value), y2: y(value) }),
    draw("text", { class: "tick", x: LEFT - 6, y: y(value) + 4, "text-anchor": "end" }, short(value)),
  ]);
  if (chosen >= 0)
    made.push(
      draw("rect", { class: "cursor", x: x(chosen), y: TOP, width: Math.max(step, 1), height: HEIGHT - TOP - BOTTOM }),
    );
  const below = at_ms.map(() => 0);
  for (const { tone, values } of series) {
    const edges = values.map((value, at) => [y(below[at]), y(below[at] + value)]);
    const path =
      shape === "area"
        ? `M${edges.map(([, upper], at) => `${x(at).toFixed(1)} ${upper.toFixed(1)}H${x(at + 1).toFixed(1)}`).join("L")}L${edges
            .map(([lower], at) => `${x(at + 1).toFixed(1)} ${lower.toFixed(1)}H${x(at).toFixed(1)}`)
            .reverse()
            .join("L")}Z`
        : edges
            .map(([lower, upper], at) =>
              values[at]
                ? `M${(x(at) + step * 0.12).toFixed(1)} ${lower.toFixed(1)}V${upper.toFixed(1)}h${(step * 0.76).toFixed(1)}V${lower.toFixed(1)}Z`
                : "",
            )
            .join("");
    made.push(draw("path", { class: "shape", "data-tone": tone, d: path }));
    for (const [at, value] of values.entries()) below[at] += value;
  }
  let free = LEFT;
  at_ms.forEach((at, index) => {
    const label = tick(at);
    const middle = x(index);
    if (!label || middle < free || middle + TICK_WIDTH / 2 > width) return;
    made.push(draw("text", { class: "tick", x: middle, y: HEIGHT - 5, "text-anchor": "middle" }, label));
    free = middle + TICK_WIDTH;
  });
  return made;
}

/**
 * @param {string} title
 * @param {"area" | "bars"} shape
 * @param {(count: number) => string} words "3 calls"
 * @returns {{ made: HTMLElement, update: (data: Data) => void }}
 */
export function graph(title, shape, words) {
  /** @type {Data | null} */
  let data = null;
  let chosen = -1;
  const picture = document.createElementNS(SVG, "svg");
  picture.setAttribute("aria-hidden", "true");
  const readout = el("span.readout", {});
  const stage = el("div.stage", {
    role: "slider",
    tabindex: "0",
    "aria-label": `${title}, point in time`,
    "aria-valuemin": "0",
  });
  stage.append(picture);
  const legend = el("p.legend", {});
  const rows = el("tbody", {});
  const head = el("thead", {});
  const table = el(
    "details.as-table",
    {},
    el("summary", {}, "As a table"),
    el("div.scroll", { tabindex: "0" }, el("table", { "aria-label": title }, head, rows)),
  );
  const made = el("figure.graph", {}, el("figcaption", {}, el("h2", {}, title), readout), stage, legend, table);

  /**
   * @param {Data} data
   * @param {number} at
   */
  function point_words({ at_ms, series, when }, at) {
    const sum = series.reduce((all, one) => all + one.values[at], 0);
    const parts =
      series.length > 1 && sum > 0
        ? ` (${series.map((one) => `${one.name} ${one.values[at].toLocaleString("en")}`).join(", ")})`
        : "";
    return `${when(at_ms[at])}: ${words(sum)}${parts}`;
  }

  /**
   * All of it, while no point is chosen.
   * @param {Data} data
   */
  function summary(data) {
    const all = sums(data);
    if (shape === "bars") return `${words(all.reduce((sum, one) => sum + one, 0))} in this time`;
    return `${words(all.at(-1) ?? 0)} now, at most ${Math.max(...all, 0).toLocaleString("en")}`;
  }

  function show() {
    if (!data) return;
    const { at_ms, series, when } = data;
    const width = stage.clientWidth;
    const shown = chosen < 0 ? at_ms.length - 1 : chosen;
    if (width > 0) {
      picture.setAttribute("viewBox", `0 0 ${width} ${HEIGHT}`);
      picture.replaceChildren(...shapes(data, shape, width, chosen));
    }
    set_text(readout, chosen < 0 ? summary(data) : point_words(data, shown));
    stage.setAttribute("aria-valuemax", `${at_ms.length - 1}`);
    stage.setAttribute("aria-valuenow", `${shown}`);
    stage.setAttribute("aria-valuetext", point_words(data, shown));
    fill(
      legend,
      series.length > 1
        ? series.map((one) => el("span", {}, el("span.swatch", { "data-tone": one.tone }), one.name))
        : [],
    );
    if (!table.hasAttribute("open")) return;
    fill(head, [
      el("tr", {}, ...["Time", ...series.map((one) => one.name)].map((name) => el("th", { scope: "col" }, name))),
    ]);
    const lines = at_ms.map((at, index) =>
      el(
        "tr",
        {},
        el("th", { scope: "row" }, when(at)),
        ...series.map((one) => el("td", {}, one.values[index].toLocaleString("en"))),
      ),
    );
    fill(rows, lines.reverse());
  }

  /** @param {number} at */
  function choose(at) {
    const last = (data?.at_ms.length ?? 1) - 1;
    chosen = Math.min(Math.max(at, 0), last);
    show();
  }

  stage.addEventListener("keydown", (event) => {
    const count = data?.at_ms.length ?? 0;
    const from = chosen < 0 ? count - 1 : chosen;
    /** @type {Record<string, number>} */
    const to = {
      ArrowLeft: from - 1,
      ArrowDown: from - 1,
      ArrowRight: from + 1,
      ArrowUp: from + 1,
      Home: 0,
      End: count - 1,
      PageDown: from - Math.ceil(count / JUMP),
      PageUp: from + Math.ceil(count / JUMP),
    };
    if (!(event.key in to)) return;
    event.preventDefault();
    choose(to[event.key]);
  });
  stage.addEventListener("pointermove", (event) => {
    const inside = (event.clientX - stage.getBoundingClientRect().left - LEFT) / (stage.clientWidth - LEFT - RIGHT);
    choose(Math.floor(inside * (data?.at_ms.length ?? 0)));
  });
  for (const end of ["pointerleave", "blur"]) {
    stage.addEventListener(end, () => {
      chosen = -1;
      show();
    });
  }
  table.addEventListener("toggle", show);
  new ResizeObserver(show).observe(stage);
  return {
    made,
    update: (next) => {
      data = next;
      chosen = Math.min(chosen, next.at_ms.length - 1);
      show();
    },
  };
}
