// The phone page: signs a person in, shows the phone, and sends the person's commands.

import { by, el, fill, set_text } from "./dom.js";
import { SignedOut, fetch_json, forget, is_known, sign_in, sign_out } from "./phone_api.js";
import * as calls from "./phone_calls.js";
import { command, send_with_retries } from "./phone_commands.js";
import { follow } from "./phone_events.js";
import { offer_password } from "./phone_password.js";
import { initials, plain_number, suggest } from "./phone_people.js";
import { error_text, sentence } from "./labels.js";

/** A short interruption is not shown. */
const LOST_MS = 1500;

/** @type {Api.PhoneView | null} */
let phone = null;
/** The action of the dialog that asks for a number. @type {(number: string) => Promise<void>} */
let with_number = async () => {};
/** The call that gets the keys of the keypad. */
let keyed = "";
/** The commands that have no result yet. @type {Set<Api.PhoneCommand>} */
const under_way = new Set();

/** @param {Api.PhoneView} phone */
function status_of({ status, problem, device, line }) {
  const number = plain_number(line);
  /** @type {Record<Api.PhoneStatus, string>} */
  const says = {
    connecting: "Connecting to your phone …",
    ready: device && device !== number ? `${number} on ${device}` : number,
    out_of_service: "Your phone is not connected",
    not_chosen: "Choose the phone that you want to control",
    refused: sentence(problem ?? "your phone cannot be controlled now"),
  };
  return says[status];
}

/** @param {Api.MissedCallView} call */
function missed_row({ name, number, at_ms, is_seen }) {
  const at = new Date(at_ms);
  const is_today = at.toDateString() === new Date().toDateString();
  const when = is_today
    ? at.toLocaleTimeString([], { timeStyle: "short" })
    : at.toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
  const who = name || plain_number(number) || "Unknown number";
  return el(
    "li",
    { "data-new": is_seen ? null : "true" },
    el(
      "button.person",
      { type: "button", "data-number": number, disabled: !number, title: `Call ${who} back` },
      el("span.face", { "aria-hidden": "true" }, initials(name)),
      el(
        "span",
        {},
        el("b", {}, who),
        el("span.quiet", {}, name && number ? `${when} · ${plain_number(number)}` : when),
      ),
    ),
  );
}

/** @param {Api.PhoneView} now */
function show(now) {
  phone = now;
  const ringing = now.calls.find(({ state }) => state === "incoming");
  document.title = ringing ? `${ringing.name || plain_number(ringing.number)} is calling` : now.name || "My phone";
  set_text(by("own-name"), now.name || "My phone");
  by("own-status").dataset.status = now.status;
  set_text(by("own-status"), status_of(now));
  calls.show(by("calls"), now);
  show_busy();
  const is_ready = now.status === "ready";
  by("dial").hidden = !is_ready;
  by("quiet-part").hidden = !now.can.includes("do_not_disturb") || !is_ready;
  by("forward-part").hidden = !now.can.includes("forward") || !is_ready;
  set_text(by("quiet-says"), now.is_do_not_disturb ? "On: your phone does not ring" : "Off: your phone rings");
  set_text(by("forward-says"), now.forwarded_to ? `To ${plain_number(now.forwarded_to)}` : "Off");
  set_text(by("forward"), now.forwarded_to ? "Stop" : "Forward …");
  fill(by("missed"), now.missed.map(missed_row));
  set_text(by("missed-says"), now.missed.length ? "" : "None.");
}

/** Marks the controls whose command has no result yet. */
function show_busy() {
  const all = [...under_way];
  /** @type {(control: Element, is_its: (what: Api.PhoneCommand) => boolean) => void} */
  const mark = (control, is_its) => void (control.ariaBusy = all.some(is_its) ? "true" : null);
  for (const button of by("calls").querySelectorAll("button")) {
    const call = button.closest("li")?.dataset.call;
    mark(
      button,
      (what) =>
        what.do === button.dataset.do && ("call" in what ? what.call : "active" in what && what.active) === call,
    );
  }
  mark(by("dial-call"), (what) => what.do === "call");
  mark(by("forward"), (what) => what.do === "forward");
  mark(by("quiet"), (what) => what.do === "do_not_disturb");
  if (!by("quiet").ariaBusy) by("quiet").checked = phone?.is_do_not_disturb ?? false;
}

/**
 * Adds a failure to those that are shown: several commands may fail together.
 * @param {string} text
 */
function report(text) {
  const shown = [...by("phone-outcome").children].some((line) => line.textContent === text);
  if (!shown) by("phone-outcome").append(el("span", {}, text));
}

/** @param {Api.PhoneCommand} what */
async function execute(what) {
  // A person who sees no effect presses again. That must not dial twice.
  const is_repeated = [...under_way].some((other) => JSON.stringify(other) === JSON.stringify(what));
  if (is_repeated && what.do !== "digits") return;
  const is_silent = what.do === "see_missed";
  if (!is_silent) set_text(by("phone-outcome"), "");
  under_way.add(what);
  show_busy();
  try {
    await command(what, () => phone);
    // The event with the new state may arrive a moment after the answer.
    if (what.do === "do_not_disturb" && phone) phone.is_do_not_disturb = what.is_on;
  } catch (error) {
    if (error instanceof SignedOut) sign_in_again("");
    else if (!is_silent) report(error_text(error));
  }
  under_way.delete(what);
  show_busy();
}

/**
 * Asks for a name or number.
 * @param {string} title
 * @param {string} yes
 * @param {(number: string) => Promise<void>} then
 */
function prompt_number(title, yes, then) {
  with_number = then;
  set_text(by("number-title"), title);
  set_text(by("number-yes"), yes);
  by("number-text").value = "";
  fill(by("number-found"), []);
  by("number-dialog").showModal();
  by("number-text").focus();
}

/** @param {Api.AppearanceView} one */
function phone_row({ choice, is_chosen, is_registered }) {
  const state =
    is_registered === false ? "not connected" : is_chosen ? "you control this one" : is_registered ? "connected" : "";
  const about = [choice.device === plain_number(choice.line) ? "" : choice.device.replace(/.*;phone=/, ""), state]
    .filter(Boolean)
    .join(" · ");
  const button = el(
    "button.person",
    { type: "button", "aria-pressed": String(is_chosen), "data-choice": JSON.stringify(choice) },
    el("span.lamp", { "aria-hidden": "true", "data-registered": String(is_registered) }),
    el("span", {}, el("b", {}, plain_number(choice.line)), el("span.quiet", {}, about)),
  );
  return el("li", {}, button);
}

async function open_phones() {
  fill(by("phones"), []);
  set_text(by("phones-says"), "Looking for your phones …");
  if (!by("phones-dialog").open) by("phones-dialog").showModal();
  try {
    const all = await fetch_json("/api/v1/phone/appearances");
    fill(by("phones"), all.map(phone_row));
    const buttons = [...by("phones").querySelectorAll("button")];
    (buttons.find((button) => button.ariaPressed === "true") ?? buttons[0])?.focus();
    const in_call = phone?.calls.length ? "Your current call stays on the phone where it is." : "";
    set_text(by("phones-says"), all.length > 1 ? in_call : "This is your only phone.");
  } catch (error) {
    set_text(by("phones-says"), error_text(error));
  }
}

/** @param {string} choice */
async function choose(choice) {
  try {
    await send_with_retries("PUT", "/api/v1/phone/appearance", JSON.parse(choice), "Change phone");
    by("phones-dialog").close();
  } catch (error) {
    set_text(by("phones-says"), error_text(error));
  }
}

/** @param {string} reason */
function sign_in_again(reason) {
  forget();
  document.title = "My phone";
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  by("phone-main").hidden = true;
  by("phone-sign-in").hidden = false;
  set_text(by("phone-sign-in-problem"), reason);
  by("phone-password").value = "";
  by(by("phone-account").value ? "phone-password" : "phone-account").focus();
}

async function begin() {
  by("phone-sign-in").hidden = true;
  by("phone-main").hidden = false;
  void offer_password();
  /** @type {number | undefined} */
  let losing;
  /** @type {number | undefined} */
  let connecting;
  const state = (/** @type {boolean} */ is_live) => {
    if (!is_live) return void (losing ??= setTimeout(() => (by("phone-lost").hidden = false), LOST_MS));
    clearTimeout(losing);
    losing = undefined;
    by("phone-lost").hidden = true;
  };
  // After a takeover the calls stay on the screen while the other node connects to the phone.
  const changed = (/** @type {Api.PhoneView} */ now) => {
    clearTimeout(connecting);
    if (now.status === "connecting" && phone?.status === "ready") connecting = setTimeout(show, LOST_MS, now);
    else show(now);
  };
  try {
    await follow(changed, state);
  } catch (error) {
    [losing, connecting].forEach(clearTimeout);
    sign_in_again(phone ? error_text(error) : "");
  }
}

by("phone-sign-in-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  by("phone-enter").disabled = true;
  set_text(by("phone-sign-in-problem"), "");
  try {
    await sign_in(by("phone-account").value, by("phone-password").value, by("phone-stay").checked);
    // Another person may have been signed in before.
    if (phone) return location.reload();
    void begin();
  } catch (error) {
    set_text(by("phone-sign-in-problem"), error_text(error));
    by("phone-password").select();
  }
  by("phone-enter").disabled = false;
});

by("phone-sign-out").addEventListener("click", async () => {
  await sign_out();
  location.reload();
});

/** @param {string} number */
function dial(number) {
  by("dial-text").value = "";
  fill(by("dial-found"), []);
  return execute({ do: "call", number });
}

by("dial").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = by("dial-text").value.trim();
  // Letters are a name: the first colleague who fits is meant.
  const first = /^[\d\s+*#()./-]+$/.test(text) ? null : by("dial-found").querySelector("button");
  if (text) void dial(first?.dataset.number ?? text);
});
suggest(by("dial-text"), by("dial-found"), (number) => void dial(number));

by("calls").addEventListener("click", (event) => {
  const button = event.target instanceof Element && event.target.closest("button");
  const call = button && button.closest("li")?.dataset.call;
  if (!phone || !button || !call) return;
  const what = button.dataset.do;
  if (what === "transfer") {
    prompt_number("Transfer the call", "Transfer", (number) => execute({ do: "transfer", call, number }));
  } else if (what === "connect") {
    const held = phone.calls.find(({ state }) => state === "held")?.id ?? "";
    void execute({ do: "connect", held, active: call });
  } else if (what === "keys") {
    keyed = call;
    by("keys-dialog").showModal();
  } else if (what === "answer" || what === "end" || what === "hold" || what === "resume") {
    void execute({ do: what, call });
  }
});

by("missed").addEventListener("click", (event) => {
  const number = event.target instanceof Element && event.target.closest("button")?.dataset.number;
  if (number) void dial(number);
});
// They count as seen when the pointer or the keyboard focus reaches them.
for (const kind of ["pointerenter", "focusin"]) {
  by("missed").addEventListener(kind, () => {
    if (phone?.missed.some(({ is_seen }) => !is_seen)) void execute({ do: "see_missed" });
  });
}

by("quiet").addEventListener("change", () => void execute({ do: "do_not_disturb", is_on: by("quiet").checked }));
by("forward").addEventListener("click", () => {
  if (phone?.forwarded_to) return void execute({ do: "forward", number: null });
  return prompt_number("Forward all calls", "Forward", (number) => execute({ do: "forward", number }));
});

by("change-phone").addEventListener("click", open_phones);
by("phones").addEventListener("click", (event) => {
  const choice = event.target instanceof Element && event.target.closest("button")?.dataset.choice;
  if (choice) void choose(choice);
});
by("phones-close").addEventListener("click", () => by("phones-dialog").close());

by("number-close").addEventListener("click", () => by("number-dialog").close());
by("number-form").addEventListener("submit", () => {
  const text = by("number-text").value.trim();
  if (text) void with_number(text);
});
suggest(by("number-text"), by("number-found"), (number) => {
  by("number-dialog").close();
  void with_number(number);
});

fill(
  by("keys"),
  [..."123456789*0#"].map((key) => el("button.key", { type: "button" }, key)),
);
by("keys").addEventListener("click", (event) => {
  const key = event.target instanceof HTMLButtonElement && event.target.textContent;
  if (key) void execute({ do: "digits", call: keyed, digits: key });
});
by("keys-close").addEventListener("click", () => by("keys-dialog").close());

setInterval(() => calls.tick(by("calls")), 1000);
if (is_known()) void begin();
else sign_in_again("");
