// The outside calls of the history's span: a table of the groups and queues, and the lost calls by the hour of the day.

import { fetch_blob, fetch_json } from "./api.js";
import { by, el, fill, save, set_text } from "./dom.js";
import { graph } from "./graph.js";
import { missing_words } from "./history_row.js";
import { count, error_text } from "./labels.js";

/** A narrow screen has no room for the table's head, so each cell names its column. */
const COLUMNS = ["Calls", "Answered", "Lost", "Called back", "Median wait"];
/** The graph's axis has hours instead of times. */
const HOURS = [...Array(24).keys()];
const lost_graph = graph("Lost calls by hour of the day", "bars", (number) => count(number, "lost call"));

let query = "";

/** @param {number} hour */
const hour_text = (hour) => `${String(hour).padStart(2, "0")}:00`;

/** @param {Api.GroupCallsView} figures */
function row({ group, name, calls, answered, lost, called_back, median_wait_s }) {
  const title = name === group ? group : `${name} (${group})`;
  const counts = [calls, answered, lost, called_back].map((number) => number.toLocaleString("en"));
  const texts = [...counts, median_wait_s === null ? "–" : `${median_wait_s} s`];
  const cells = texts.map((text, at) => el("td", { "data-label": COLUMNS[at] }, text));
  return el("tr", {}, el("th", { scope: "row" }, group ? title : "Direct calls"), ...cells);
}

/** @param {string} span */
export async function read(span) {
  if (by("customers-section").hidden) return;
  query = `?span=${span}&utc_offset_min=${-new Date().getTimezoneOffset()}`;
  const asked = query;
  try {
    const { groups, gaps, missing } = await fetch_json("/api/v1/history/customers", asked);
    if (asked !== query) return;
    const notes = [groups.length ? "" : "No outside call in this time.", ...gaps, missing_words(missing)];
    set_text(by("customers-says"), notes.filter(Boolean).join(" "));
    by("customers-part").hidden = groups.length === 0;
    fill(by("customers"), groups.map(row));
    const values = HOURS.map((hour) => groups.reduce((sum, { lost_by_hour }) => sum + lost_by_hour[hour], 0));
    lost_graph.update({
      at_ms: HOURS,
      series: [{ name: "lost", tone: "failure", values }],
      when: hour_text,
      tick: (hour) => (hour % 3 ? "" : hour_text(hour)),
    });
  } catch (error) {
    if (asked === query) set_text(by("customers-says"), error_text(error, "The outside calls cannot be read"));
  }
}

export function begin() {
  by("customers-part").append(lost_graph.made);
  by("customers-export").addEventListener("click", async () => {
    try {
      const name = `lyncpin-outside-calls-${new Date().toISOString().slice(0, 10)}.csv`;
      save(await fetch_blob("/api/v1/history/customers.csv", query), name);
    } catch (error) {
      set_text(by("customers-says"), error_text(error, "The export failed"));
    }
  });
}
