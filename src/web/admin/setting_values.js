// Values of settings as data: compared, merged and printed. Does not draw anything.

/** @typedef {Record<string, unknown>} Table */

/**
 * @param {unknown} value
 * @returns {value is Table}
 */
const is_table = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/**
 * A copy with sorted keys, and without keys and tables that are not set.
 * @param {unknown} value
 * @returns {unknown}
 */
export function normalized(value) {
  if (Array.isArray(value)) return value.map((entry) => normalized(entry) ?? {});
  if (!is_table(value)) return value ?? undefined;
  const entries = Object.keys(value)
    .sort()
    .map((key) => [key, normalized(value[key])])
    .filter(([, inner]) => inner !== undefined);
  return entries.length ? Object.fromEntries(entries) : undefined;
}

/** @type {(one: unknown, other: unknown) => boolean} */
export const is_same = (one, other) => JSON.stringify(normalized(one)) === JSON.stringify(normalized(other));

/**
 * A list of tables by their names; null if it is something else, or if two have the same name.
 * @param {unknown} list
 */
function by_name(list = []) {
  if (!Array.isArray(list) || !list.every((entry) => typeof entry.name === "string")) return null;
  const entries = new Map(list.map((entry) => [entry.name, entry]));
  return entries.size === list.length ? entries : null;
}

/**
 * Applies the changes from `base` to `mine` on top of `theirs`. Where both have changed a value, `mine` counts.
 * @param {unknown} base
 * @param {unknown} mine
 * @param {unknown} theirs
 * @returns {unknown}
 */
export function rebased(base, mine, theirs) {
  if (is_same(base, mine)) return normalized(theirs);
  if (is_table(mine) && is_table(theirs)) {
    const before = is_table(base) ? base : {};
    return Object.fromEntries(
      Object.keys({ ...mine, ...theirs }).map((key) => [key, rebased(before[key], mine[key], theirs[key])]),
    );
  }
  const [before, own, other] = [base, mine, theirs].map(by_name);
  if (!before || !own || !other) return mine;
  return [...new Set([...own.keys(), ...other.keys()])].flatMap(
    (name) => rebased(before.get(name), own.get(name), other.get(name)) ?? [],
  );
}
