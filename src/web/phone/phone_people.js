// People as the phone page shows them.

import { el } from "./dom.js";
import { icon } from "./icons.js";
import { can, execute, shown } from "./phone_actions.js";
import { t } from "./phone_language.js";
import { FORMATS } from "./phone_number_formats.js";

/** @typedef {{ name: string, number: string, message?: Api.MessageView | null }} Party */
/** @typedef {Pick<Api.ColleagueView, "id" | "name" | "number" | "state" | "caller"> & { department?: string, ringing_call?: string | null, forwarded_to?: string | null, away_text?: string, presence?: Api.ShownPresenceView | null, is_further?: boolean, typed?: { title: string, about: string } }} Person */

const TINTS = 5;

/**
 * An international number in the groups of its country: `+49 30 123456`. Other text stays as it is.
 * @param {string} number
 */
export function grouped(number) {
  for (const length of /^\+\d+$/.test(number) ? [1, 2, 3] : []) {
    const country = number.slice(1, 1 + length);
    for (const pattern of FORMATS.match(`\n${country} (.*)`)?.[1].split(" ") ?? []) {
      const groups = number.slice(1 + length).match(`^${pattern}$`);
      if (groups) return [`+${country}`, ...groups.slice(1)].join(" ");
    }
  }
  return number;
}

/**
 * A number as people write it: the extension, or else the digits.
 * @param {string} uri
 */
export function plain_number(uri) {
  const [number, ...parameters] = uri.replace(/^(tel|sips?):/i, "").split(";");
  const extension = parameters.find((one) => one.toLowerCase().startsWith("ext="));
  return extension ? extension.slice("ext=".length) : grouped(number);
}

/**
 * An outside number, with its extension.
 * @param {string} uri
 */
export function whole_number(uri) {
  const number = plain_number(uri.split(";")[0]);
  return /;ext=/i.test(uri) ? t("number_extension", { number, extension: plain_number(uri) }) : number;
}

/** The number of a message was typed, so its extension may be one of another company. @param {Party} party */
const number_of = ({ number, message }) => (message ? whole_number(number) : plain_number(number));

/** @param {Party} party */
export const who = (party) => party.name || number_of(party) || t("unknown_number");

/** @param {string} text a name, or a `tel:` URI */
export const name_or_number = (text) => (text.startsWith("tel:") ? plain_number(text) : text);

/** A caller's number, which the page never cuts off. @param {Party} party */
export const number_label = (party) => el("span.number", {}, number_of(party));

/** The first line of a caller's row: the name and the number. @param {Party} party */
export function caller_line(party) {
  if (!party.name) return el("b.number", {}, who(party));
  return el("span.caller", {}, el("b", { title: party.name }, party.name), party.number && number_label(party));
}

/** @param {Array<string | false | null | undefined>} parts */
export const dotted = (...parts) => parts.filter(Boolean).join(" · ");

/**
 * For whom a call is: "for Sales". The name of a team or of the called number replaces all numbers.
 * @param {Api.CallRouteView | null | undefined} route
 * @param {boolean} shows_number false: a number that rings only this phone is left out
 */
export function route_text(route, shows_number = true) {
  if (!route) return "";
  const { called, called_name, group } = route;
  if (!group && called === shown.phone?.line && called_name === shown.phone.name) return "";
  const names = new Set([/\p{L}/u.test(group) && group, ...called_name.split(" · ")]);
  const team = dotted(...names);
  if (team) return t("call_for", { who: team });
  if (group) return t("call_group", { group });
  return called && shows_number ? t("call_for", { who: plain_number(called) }) : "";
}

/** Who has taken a message, or for whom this person has taken it. @param {Api.MessageView} message */
export function message_origin({ sender, recipient }) {
  if (recipient !== null) return t("message_for", { who: name_or_number(recipient) });
  return sender ? t("message_from", { who: name_or_number(sender) }) : t("message");
}

/** The text of a message, which the page never cuts off. @param {Api.RecentCallView} call */
export const message_line = ({ message }) => (message?.text ? el("span.message", { dir: "auto" }, message.text) : null);

/**
 * A circle with the initials. Its colour follows from the name.
 * @param {string} name
 * @param {Api.PhoneState} [state]
 */
export function face(name, state) {
  const [first = "", ...more] = name.toUpperCase().match(/(?<=^|\s)\p{L}/gu) ?? [];
  const tint = [...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % TINTS;
  const attributes = { "aria-hidden": "true", "data-tint": String(tint), "data-lamp": state };
  return el("span.face", attributes, first + (more.at(-1) ?? "") || icon("person"));
}

/**
 * The main part of a row. It is a button if there is a number that the phone can call.
 * @param {string} number
 * @param {Element[]} content
 * @param {object} [data] further attributes of the button
 */
export function callable(number, content, data) {
  if (!number || !can("call")) return el("div.person", {}, ...content);
  const attributes = { type: "button", "data-key": "call", "data-number": number, title: t("do_call"), ...data };
  return el("button.person", attributes, ...content, icon("handset"));
}

/** The text that a click on a past call sends. Empty: none. @param {Api.RecentCallView} call */
export const number_to_redial = (call) => call.redial_number ?? (call.can_redial ? call.number : "");

/**
 * The command of a party's star.
 * @param {Party & { id?: string }} party
 */
export function star_of(party) {
  const is_same = (/** @type {Person} */ one) => one.id === party.id || one.number === party.number;
  const favourite = shown.people.favourites.find(is_same);
  const id = favourite?.id ?? party.id ?? shown.people.colleagues.find(is_same)?.id ?? party.number;
  return /** @type {const} */ ({ id, what: favourite ? "remove_favourite" : "add_favourite" });
}

/**
 * The button that adds or removes a favourite.
 * @param {Party & { id?: string }} party
 */
export function star(party) {
  const { id, what } = star_of(party);
  const names = { title: t(`do_${what}`), "aria-label": `${t(`do_${what}`)}, ${who(party)}` };
  return el("button.icon-button", { type: "button", "data-do": what, "data-id": id, ...names }, icon("star"));
}

/**
 * The link to a party's record, if the site has a CRM.
 * @param {Party & { crm_url: string | null }} party
 */
export function crm_link(party) {
  if (!party.crm_url) return null;
  const names = { title: t("crm"), "aria-label": `${t("crm")}, ${who(party)}` };
  const attributes = { href: party.crm_url, target: "_blank", rel: "noopener noreferrer", ...names };
  return el("a.crm.icon-button", attributes, icon("outside"));
}

/** A free phone has only its lamp. @param {Person} person */
function state_text({ state, caller, forwarded_to }) {
  // This line may be cut off, so a caller's number is shown only among the waiting callers.
  if (caller?.name) return t("is_calling", { who: caller.name });
  if (forwarded_to) return t("state_forwarded_to", { number: plain_number(forwarded_to) });
  return state !== "unknown" && state !== "idle" && t(`state_${state}`);
}

/** @param {Person} person */
export function portrait(person) {
  const { name, number, state, department, presence } = person;
  const in_lync = presence && (presence.text || t(`presence_${presence.availability}`));
  const written = person.id.includes("@") ? plain_number(number) : whole_number(number);
  // A row has no room for two numbers, or for a number and a name.
  const is_state_long = Boolean(person.caller?.name || person.forwarded_to);
  const { title, about } = person.typed ?? {
    title: name || written || who(person),
    about: dotted(department, name && !is_state_long && written, state_text(person), in_lync),
  };
  const text = person.away_text ? el("span.away", { title: person.away_text, dir: "auto" }, person.away_text) : null;
  return [face(name, state), el("span.lines", {}, el("b", {}, title), el("span.quiet", { title: about }, about), text)];
}

/**
 * @param {Person} person
 * @param {object} [attributes]
 */
export function pick_up_button(person, attributes) {
  // A colleague who talks can have a second call that rings.
  if ((person.state !== "ringing" && !person.ringing_call) || !can("pick_up")) return null;
  const data = { "data-key": "pick_up", "data-do": "pick_up", "data-id": person.number };
  const label = `${t("do_pick_up")}, ${who(person)}`;
  return el("button.call-button", { type: "button", ...data, "aria-label": label, ...attributes }, t("do_pick_up"));
}

/** @type {(person: Person, ...buttons: Array<Element | null>) => Element} */
export const row = (person, ...buttons) =>
  el("li", { "data-key": person.id }, callable(person.number, portrait(person)), ...buttons);

/** @param {DOMStringMap} button of a row */
export function act_on_row({ number, id, ringing, parked, do: what }) {
  if (number) void execute({ do: "call", number }, parked);
  if (id && (what === "add_favourite" || what === "remove_favourite" || what === "pick_up"))
    void execute({ do: what, number: id }, ringing);
}
