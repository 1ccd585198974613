// Adds a person: the entry in the user list and the account for the phone page, in one request.

import { send } from "./api.js";
import { sentence } from "./labels.js";
import * as edit from "./user_edit.js";
import * as fields from "./user_fields.js";

/** The dialog stays open for the next person. */
async function add() {
  /** @type {Api.AddedPerson} */
  const { done, warnings } = await send("POST", "/api/v1/people", JSON.stringify(fields.person()));
  fields.write({ system: fields.value("system") });
  fields.focus("name");
  return { level: warnings.length ? "warn" : "ok", text: [done, ...warnings].map(sentence).join(" ") };
}

/**
 * Resolves when the dialog is closed.
 * @param {Partial<Api.ListedUserView>} like fills in the fields
 */
export function addPerson(like = {}) {
  return edit.show({ heading: "Add a person", says: "", button: "Add", like, is_new_person: true, save: add });
}
