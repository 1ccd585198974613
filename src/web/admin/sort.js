// Lists that are sorted by the buttons in the heads of their columns. An order stays as long as the page is open.

/** @param {string} order */
const opposite = (order) => (order.startsWith("-") ? order.slice(1) : `-${order}`);

/**
 * The first click on a button sorts by its column, the second one reverses the order, and the third one ends it.
 * @param {Element} rows the body of the table
 * @param {() => void} changed
 * @returns {() => string} the order, as the API reads it; empty: the usual one
 */
export function sortable(rows, changed) {
  let order = "";
  const buttons = [...(rows.closest("table")?.querySelectorAll("button") ?? [])];
  for (const button of buttons) {
    const own = button.dataset.sort ?? "";
    button.addEventListener("click", () => {
      order = order === own ? opposite(own) : order === opposite(own) ? "" : own;
      for (const { parentElement: head } of buttons) head?.removeAttribute("aria-sort");
      if (order) button.parentElement?.setAttribute("aria-sort", order.startsWith("-") ? "descending" : "ascending");
      changed();
    });
  }
  return () => order;
}
