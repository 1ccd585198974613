// The form for one topic of the site's settings. It keeps what was typed until that is in use or discarded.

import { operator, set_operator } from "./api.js";
import { button, copyable, note } from "./controls.js";
import { missing_settings } from "./dial_plan.js";
import { el, fill } from "./dom.js";
import { error_text } from "./labels.js";
import { text_control } from "./setting_fields.js";
import { clear_problems, problem_text, show_problems } from "./setting_problems.js";
import { draw_table } from "./setting_tables.js";
import { test_of } from "./setting_tests.js";
import { is_same, normalized, rebased } from "./setting_values.js";
import { changes_table } from "./setting_versions.js";
import {
  can_be_forced,
  post,
  problems_of,
  read_schema,
  read_settings,
  read_versions,
  rollout,
} from "./site_settings.js";

/** @import { Field, Settings } from "./site_settings.js" */
/** @import { Table } from "./setting_values.js" */

/**
 * @typedef {object} Options
 * @property {string} prefix begins the ids of its controls: `PREFIX-cti-0-host`, `PREFIX-cti-save`
 * @property {unknown} [preset] shown while the section is not set
 * @property {string[]} [only] the keys that are shown; the others keep their values
 * @property {string[]} [sections] those that it changes; by default, the one with the form's name
 * @property {(schema: Field[], draft: Table) => HTMLElement} [draw] replaces the usual layout of one section
 * @property {boolean} [shows_users] it is drawn each time that it opens, because the users may have changed
 * @property {() => void} [next] called when a change is in use
 */

export class SectionForm {
  /** @type {Field[]} */
  #schema = [];
  /**
   * The version on which the draft is based.
   * @type {Settings | undefined}
   */
  #base;
  /**
   * All sections by their names, with what was typed.
   * @type {Table}
   */
  #draft = {};
  #name;
  #sections;
  #options;
  #fields = el("fieldset.stack");
  #buttons = el("fieldset.save-row");
  #outcome;
  #comment = "";
  #author = "";
  #is_saving = false;

  /**
   * @param {string} name
   * @param {Options} options
   */
  constructor(name, options) {
    this.#name = name;
    this.#sections = options.sections ?? [name];
    this.#options = options;
    this.#outcome = el("div.save-outcome", { id: this.#id("outcome"), role: "status", tabindex: "-1" });
    const bar = el("div.save-bar", {}, this.#outcome, this.#buttons);
    this.element = el(
      "form.section-form",
      { id: this.#id("form"), "data-section": name, novalidate: true },
      this.#fields,
      bar,
    );
    this.element.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#save(false);
    });
    for (const kind of ["input", "change"]) this.#fields.addEventListener(kind, () => this.#mark());
    this.#fields.addEventListener("input", ({ target }) => {
      if (!(target instanceof Element)) return;
      const setting = target.closest(".host-and-port") ?? target.closest(".setting");
      if (setting) clear_problems(setting);
      // "Save anyway" and passed tests were about other values.
      this.#report(null);
      // The choice of FreePBX's queues has no effect on the test of a link.
      if (target.closest(".test-result")) return;
      for (const passed of this.#fields.querySelectorAll(".test-result > [data-level=ok]")) passed.remove();
    });
    addEventListener("beforeunload", (event) => this.is_changed() && event.preventDefault());
  }

  /** Shows the newest version, unless something was typed. */
  async open() {
    if (!this.#base) this.#report(note("busy", "Loading …"));
    try {
      const [schema, settings] = await Promise.all([read_schema(), read_settings()]);
      this.#schema = schema;
      const is_shown = settings.version === this.#base?.version && is_same(settings.in_file, this.#base.in_file);
      const is_outdated = !is_shown || this.#options.shows_users;
      if (is_outdated && !this.#is_saving && !this.is_changed()) this.#reset(settings);
    } catch (error) {
      this.#report(note("bad", error_text(error, "The settings cannot be read")));
    }
  }

  /** @param {string} key */
  id_of(key) {
    return [this.#options.prefix, ...(key.match(/\w+/g) ?? [])].join("-");
  }

  /** @param {string} key */
  is_in_file(key) {
    return this.#base?.in_file.some((fixed) => `${key}.`.replace("[", ".").startsWith(`${fixed}.`)) ?? false;
  }

  is_changed() {
    return this.#base !== undefined && !is_same(this.#draft, this.#with_preset(this.#base));
  }

  links() {
    return /** @type {Table[]} */ (this.#draft.cti ?? []);
  }

  /** The draft, as the API takes it. */
  change() {
    /** @type {Table} */
    const sections = {};
    for (const name of this.#editable()) sections[name] = normalized(this.#draft[name]) ?? null;
    return { base: this.#base?.version, sections };
  }

  /** @type {(key: string, table: Table) => HTMLElement | null} */
  test_of = (key, table) => test_of(this, key, table);

  /** Draws the draft. The focus and open "Advanced" parts stay. */
  redraw(focus_id = document.activeElement?.id) {
    const opened = [...this.#fields.querySelectorAll("details[open]")].map(({ id }) => id);
    this.#fields.replaceChildren(this.#options.draw?.(this.#schema, this.#draft) ?? this.#draw_section());
    const editable = this.#editable().length;
    if (editable < this.#sections.length) {
      const which = editable ? "Some of these" : "These";
      const reason = `${which} settings are read-only, because this node's \`lyncpin.toml\` has them. To edit them here, run this on each node:`;
      this.#fields.prepend(note("info", reason, copyable(this.#id("adopt"), "sudo lyncpin ctl config adopt")));
    }
    for (const details of this.#fields.querySelectorAll("details")) details.open = opened.includes(details.id);
    this.#buttons.replaceChildren(...(editable ? this.#draw_buttons() : []));
    this.#report(null);
    this.#mark();
    if (focus_id) document.getElementById(focus_id)?.focus();
  }

  /**
   * Marks the fields that a failed request names. Returns a note with the rest.
   * @param {unknown} error
   * @param {string} consequence
   */
  explain(error, consequence) {
    const problems = problems_of(error);
    if (!problems.length) return note("bad", error_text(error, consequence));
    clear_problems(this.element);
    const others = show_problems(this.element, problems);
    return note(
      "bad",
      `${consequence}.${this.element.querySelector("[aria-invalid]") ? " Correct the marked fields." : ""}`,
      ...others,
    );
  }

  /** @param {string} part */
  #id(part) {
    return this.id_of(`${this.#name}.${part}`);
  }

  #editable() {
    return this.#sections.filter((name) => !this.is_in_file(name));
  }

  /**
   * @param {Settings | undefined} settings
   * @returns {unknown}
   */
  #with_preset(settings) {
    return { [this.#name]: this.#options.preset, ...settings?.sections };
  }

  #draw_section() {
    const section = this.#schema.find(({ name }) => name === this.#name);
    if (!section) return note("warn", "This node's version does not have these settings.");
    const fields = section.fields.filter(({ name }) => this.#options.only?.includes(name) ?? true);
    return draw_table({ form: this, key: this.#name, field: { ...section, fields }, table: this.#draft });
  }

  #mark() {
    this.element.toggleAttribute("data-changed", this.is_changed());
  }

  /** @param {HTMLElement | null} outcome */
  #report(outcome) {
    if (outcome?.dataset.level === "busy") fill(this.#outcome, [outcome]);
    else this.#outcome.replaceChildren(outcome ?? "");
  }

  /** @param {Settings | undefined} settings */
  #reset(settings, draft = this.#with_preset(settings)) {
    this.#base = settings;
    this.#draft = /** @type {Table} */ (normalized(draft) ?? {});
    this.redraw();
  }

  #discard() {
    this.#reset(this.#base);
    this.#outcome.focus();
    return this.open();
  }

  #draw_buttons() {
    /** @type {(part: string, label: string, value: string, changed: (text: string) => void) => HTMLElement} */
    const input = (part, label, value, changed) =>
      text_control(
        "input",
        { id: this.#id(part), "aria-label": label, placeholder: label, maxlength: "200" },
        value,
        changed,
      );
    const while_changed = [
      el("span.mark", { "data-level": "warn" }, "Unsaved changes"),
      operator() ? null : input("author", "Your name", this.#author, (text) => (this.#author = text)),
      this.#options.next
        ? null
        : input("comment", "Comment (optional)", this.#comment, (text) => (this.#comment = text)),
      button(this.#id("discard"), () => this.#discard(), "Discard"),
    ];
    const label = this.#options.next ? "Save and continue" : "Save";
    return [
      el("div.while-changed", {}, ...while_changed),
      el("button.strong", { id: this.#id("save"), type: "submit" }, label),
    ];
  }

  /** @param {boolean} is_saving */
  #lock(is_saving) {
    this.#is_saving = is_saving;
    for (const part of [this.#fields, this.#buttons]) part.toggleAttribute("disabled", is_saving);
  }

  /** @param {boolean} force */
  async #save(force) {
    if (this.#author.trim()) set_operator(this.#author.trim());
    clear_problems(this.element);
    const missing = missing_settings(this);
    if (missing.length)
      return this.#report(
        note("bad", "Not saved. Correct the marked fields.", ...show_problems(this.element, missing)),
      );
    this.#report(note("busy", "Saving …"));
    this.#outcome.focus({ preventScroll: true });
    this.#lock(true);
    try {
      await this.#store(force).finally(() => this.#lock(false));
    } catch (error) {
      this.#report(await this.#refusal(error).catch((failure) => this.explain(failure, "Not saved")));
    }
  }

  /** @param {boolean} force */
  async #store(force) {
    const saved = await post("", { ...this.change(), comment: this.#comment.trim(), force });
    const is_untouched = saved.changes.length === 0 && !this.is_changed();
    const { level, text } = is_untouched
      ? /** @type {const} */ ({ level: "info", text: "There are no changes to save." })
      : await rollout(saved.version, (text) => this.#report(note("busy", text)));
    const newest = await read_settings().catch(() => null);
    if (!newest) return this.#report(note(level, text));
    if (level === "bad") {
      this.#rebase(newest);
      return this.#report(note(level, text, "Your input is still here. Correct it, and save again."));
    }
    this.#comment = "";
    this.#reset(newest);
    this.#report(note(level, text, ...show_problems(this.element, saved.problems)));
    this.#options.next?.();
  }

  /** @param {Settings} newest */
  #rebase(newest) {
    this.#reset(newest, rebased(this.#base?.sections, this.#draft, newest.sections) ?? null);
  }

  /**
   * Explains why the draft was not stored, and offers the ways to continue.
   * @param {unknown} error
   */
  async #refusal(error) {
    const problems = problems_of(error);
    if (problems.some(({ rule }) => rule === "conflict")) return this.#conflict();
    if (!can_be_forced(problems)) return this.explain(error, "Not saved");
    const reasons = problems.filter(({ severity }) => severity === "fault").map(problem_text);
    return note(
      "bad",
      el("b", {}, "Not saved: this change would stop the service."),
      ...reasons,
      button(this.#id("force"), () => this.#save(true), "Save anyway"),
    );
  }

  async #conflict() {
    const newest = await read_settings();
    const since = (await read_versions()).filter(({ version }) => version > (this.#base?.version ?? 0)).reverse();
    const theirs = since.flatMap(({ author, changes }) => {
      const here = changes.filter(({ key }) => this.#sections.includes(key.split(/[.[]/)[0]));
      return here.length ? [el("p", {}, `Changed by ${author}:`), changes_table(here)] : [];
    });
    const keep = () => {
      this.#rebase(newest);
      return this.#save(false);
    };
    const ways = [
      button(this.#id("keep"), keep, "Save my changes over these"),
      button(this.#id("yield"), () => this.#discard(), "Discard my changes"),
    ];
    return note(
      "warn",
      el("b", {}, "Not saved: the same settings were changed meanwhile."),
      ...theirs,
      el("p.actions", {}, ...ways),
    );
  }
}
