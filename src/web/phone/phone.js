// The phone page: follows a person's phone, and shows its state.

import { by, fill, set_text } from "./dom.js";
import * as icons from "./icons.js";
import { sentence } from "./labels.js";
import { offer_showing_passwords } from "./new_password.js";
import * as absence from "./phone_absence.js";
import { can, execute, show_busy, shown } from "./phone_actions.js";
import * as call_backs from "./phone_call_backs.js";
import * as calls from "./phone_calls.js";
import { offer_choice, offer_taking } from "./phone_choice.js";
import * as colleagues from "./phone_colleagues.js";
import { follow } from "./phone_events.js";
import * as front_desk from "./phone_front_desk.js";
import { problem_text, t, translate_page } from "./phone_language.js";
import { redraw } from "./phone_layout.js";
import * as link from "./phone_link.js";
import { on_button } from "./phone_lists.js";
import { name_button } from "./phone_names.js";
import * as notifications from "./phone_notifications.js";
import { read } from "./phone_number.js";
import { offer_password } from "./phone_password.js";
import * as people from "./phone_people.js";
import * as prompt from "./phone_prompt.js";
import "./phone_readings.js";
import * as recent from "./phone_recent.js";
import { renew_if_due } from "./phone_renewal.js";
import { Search } from "./phone_search.js";
import "./phone_settings.js";
import { ask_for_sign_in, is_paused, signed_in, wait_while_paused } from "./phone_sign_in.js";
import * as tabs from "./phone_tabs.js";

/** A short interruption is not shown. */
const LOST_MS = 1500;
const EXPIRY_CHECK_MS = 1000;

/** @param {people.Person} person */
function found_row(person) {
  if (person.typed) return people.row(person);
  const first = person.id.includes("@") ? people.pick_up_button(person) : name_button(person);
  return people.row(person, first, absence.cover_button(person), people.star(person));
}

const search = new Search(by("dial-text"), by("dial-found"), found_row);
search.on_found = recent.show_calls_of;
/** Aborted when the person is signed out, or leaves the page. */
const ended = new AbortController();
/** False from the start of a rest until the next event. */
let is_current = false;
/** @type {number | undefined} */
let losing;
/** @type {number | undefined} */
let connecting;
/** @type {Api.PhoneView | null} */
let drawn = null;

/** @param {Api.PhoneView} phone */
function status_of({ status, problem, problem_code, device, line }) {
  const number = people.plain_number(line);
  if (status === "ready" && (!device || device === number.replaceAll(" ", ""))) return number;
  if ((status === "refused" || status === "out_of_service") && problem)
    return problem_text(problem_code, device) ?? sentence(problem);
  return t(`status_${status}`, { number, device });
}

/** Updates what a person sees from another window: notifications, the title, and the app's badge. */
function show_outside() {
  const { phone } = shown;
  if (!phone) return;
  if (tabs.may_rest() || ended.signal.aborted) is_current = false;
  const is_live = is_current && by("phone-lost").hidden;
  const ringing = is_live ? phone.calls.filter(({ state }) => state === "incoming") : [];
  void notifications.show(ringing);
  if (is_live) void notifications.show_missed(recent.unseen_calls());
  if (is_live && phone.status === "ready") void notifications.show_voicemail(phone.has_voicemail);
  const missed = is_current ? call_backs.pending().length : 0;
  const waiting = [colleagues.ringing_text(), ...front_desk.waiting_texts(), phone.has_voicemail && t("voicemail")];
  const words = people.dotted(...(is_live ? waiting : []), (is_current && phone.name) || t("my_phone"));
  const own = `${missed ? `(${missed}) ` : ""}${words}`;
  document.title = ringing.length
    ? people.dotted(t("is_calling", { who: people.who(ringing[0]) }), ...front_desk.waiting_texts())
    : own;
  // Err: the page is not installed.
  if (tabs.is_leading()) navigator.setAppBadge?.(missed).catch(() => {});
}

/** The name of each destination of a forwarding, by number. @type {Map<string, string>} */
const destinations = new Map();

/** The name follows when the node has found it. @param {string} uri */
function destination(uri) {
  if (!destinations.has(uri)) {
    destinations.set(uri, "");
    void read(uri).then(({ target }) => {
      destinations.set(uri, target?.name ?? "");
      redraw(() => drawn && show_switches(drawn));
    });
  }
  const [name, number] = [destinations.get(uri), people.plain_number(uri)];
  return { number: name ? `${name} (${number})` : number };
}

/** @param {Api.PhoneView} phone */
function show_switches({ is_do_not_disturb, forwarded_to, forwarded_if_busy, forwarded_if_no_answer }) {
  by("quiet-part").hidden = !can("do_not_disturb") && !is_do_not_disturb;
  by("quiet").hidden = !can("do_not_disturb");
  const forwardings = people.dotted(
    forwarded_to && t("forward_on", destination(forwarded_to)),
    forwarded_if_busy && t("forward_if_busy", destination(forwarded_if_busy)),
    forwarded_if_no_answer && t("forward_if_no_answer", destination(forwarded_if_no_answer)),
  );
  if (!forwardings) destinations.clear();
  by("forward-part").hidden = !can("forward") && !forwardings;
  by("forward-part").toggleAttribute("data-on", Boolean(forwarded_to));
  by("forward-part").toggleAttribute("data-partly", Boolean(forwardings));
  by("forward").hidden = !can("forward");
  set_text(by("forward-says"), forwardings);
  set_text(by("forward"), t(forwarded_to ? "forward_stop" : "forward_open"));
}

/** The part of a phone's state that the lists depend on. @param {Api.PhoneView | null} phone */
const listed = (phone) => phone && JSON.stringify({ ...phone, calls: null });

function show_lists() {
  for (const list of [call_backs, recent, colleagues, front_desk, search, prompt.search]) list.show();
}

/** @param {Api.PhoneView} phone */
async function show(phone) {
  const before = shown.phone;
  // Another person has signed in, in another tab.
  if (before?.user && phone.user && before.user !== phone.user) return location.reload();
  [shown.phone, is_current] = [phone, true];
  show_outside();
  if (phone.user) tabs.seek_lead(phone.user, ended.signal);
  await notifications.accepted();
  if (shown.phone !== phone) return;
  redraw(() => draw(phone));
  calls.reveal_new();
}

/** @param {Api.PhoneView} phone */
function draw(phone) {
  const before = drawn;
  drawn = phone;
  fill(by("own-face"), [people.face(phone.name)]);
  set_text(by("own-name"), phone.name || t("my_phone"));
  by("own-status").dataset.status = phone.status;
  set_text(by("own-status"), status_of(phone));
  by("voicemail").hidden = !phone.has_voicemail;
  by("dial").hidden = !can("call");
  calls.show();
  show_switches(phone);
  absence.show(phone);
  show_busy();
  if (listed(phone) !== listed(before)) show_lists();
  void link.offer();
  if (phone.problem_code !== before?.problem_code) void offer_taking(phone);
  if (phone.status !== before?.status && phone.status !== "connecting") void offer_choice();
}

/** @param {boolean} is_lost */
function show_lost(is_lost) {
  if (by("phone-lost").hidden !== is_lost) return;
  redraw(() => {
    by("phone-lost").hidden = !is_lost;
    by("phone-main").toggleAttribute("data-lost", is_lost);
  });
  show_outside();
}

/** @type {import("./phone_events.js").Follower} */
const follower = {
  on_phone(phone) {
    clearTimeout(connecting);
    // After a takeover the calls stay on the screen while the other node connects to the phone.
    if (phone.status === "connecting" && shown.phone?.status === "ready") connecting = setTimeout(show, LOST_MS, phone);
    else void show(phone);
  },
  async on_people(now) {
    shown.people = now;
    await notifications.accepted();
    redraw(() => {
      show_lists();
      calls.show();
    });
    show_outside();
  },
  on_connection(is_live) {
    if (!is_live) {
      losing ??= setTimeout(show_lost, LOST_MS, true);
      return;
    }
    clearTimeout(losing);
    losing = undefined;
    show_lost(false);
    renew_if_due();
  },
};

async function run() {
  await signed_in();
  by("phone-sign-in").hidden = true;
  by("phone-main").hidden = false;
  void offer_password();
  const refusal = await follow(follower);
  [losing, connecting].forEach(clearTimeout);
  ended.abort();
  show_outside();
  if (is_paused(refusal)) await wait_while_paused(refusal);
  else await ask_for_sign_in(shown.phone ? t("problem_signed_out") : "");
  // It may be another person now.
  location.reload();
}

function end_search() {
  search.clear();
  recent.follow_search();
}

by("dial").addEventListener("submit", async (event) => {
  event.preventDefault();
  const number = await search.number();
  if (!number) return by("dial-text").focus();
  end_search();
  void execute({ do: "call", number });
});
for (const list of [by("dial-found"), by("recent-calls")])
  on_button(list, (button) => {
    const covered = search.people.find(({ id }) => id === button.cover);
    if (covered) return absence.prompt_cover(covered);
    if (button.number && by("dial-text").value) end_search();
    people.act_on_row(button);
  });

for (const list of [by("ringing"), by("favourites"), by("colleagues")])
  on_button(list, (button) => {
    const all = [...shown.people.favourites, ...shown.people.colleagues];
    const covered = all.find(({ id }) => id === button.cover);
    if (covered) return absence.prompt_cover(covered);
    const person = all.find(({ number }) => number === button.number);
    if (!calls.offer_transfer(person)) people.act_on_row(button);
  });

by("quiet").addEventListener("change", () => execute({ do: "do_not_disturb", is_on: by("quiet").checked }));
by("forward").addEventListener("click", () => {
  if (shown.phone?.forwarded_to) return void execute({ do: "forward", number: null });
  absence.prompt_own();
});

for (const button of document.querySelectorAll("[data-closes]"))
  button.addEventListener("click", () => button.closest("dialog")?.close());

// After a click in a dialog, Chromium returns the focus to the field without its caret. Typed keys would then be lost.
for (const dialog of document.querySelectorAll("dialog"))
  dialog.addEventListener("close", () => {
    const field = document.activeElement;
    if (!(field instanceof HTMLInputElement)) return;
    field.blur();
    field.focus({ preventScroll: true });
  });

// Some phone systems do not report what is set at the phone. And "today" may have become "yesterday".
addEventListener("focus", () => {
  if (is_current) void execute({ do: "refresh" });
  redraw(show_lists);
});

// The browser may keep a page for its Back button. That page must not keep the lead.
addEventListener("pagehide", () => ended.abort());
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());

setInterval(() => call_backs.remove_expired() && redraw(show_lists), EXPIRY_CHECK_MS);
tabs.on_change(show_outside);
translate_page();
offer_showing_passwords(t("password_show"));
icons.begin();
void run();
