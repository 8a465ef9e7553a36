import { byId, h, setText } from "./dom.js";
import { Completion, offerRobots, offersIn } from "./completion.js";
import { coloured, examples, fleetExamples, offsetOf, wordEnd } from "./condition.js";
import { text } from "./text.js";
import { OptionFields, summarise } from "./options.js";

/** The box for a condition, its options, and the broker's errors at their place. */
export class Composer {
  #watches;
  #connected;
  #form = byId("composer");
  #box = byId("condition");
  #marks = byId("condition-marks");
  #error = byId("condition-error");
  #optionsError = byId("options-error");
  #warning = h("p", { id: "condition-warning", class: "problem warning", role: "status", hidden: true });
  #fields = new OptionFields();
  #editing = null; // a Watch
  #busy = false;
  #draft;
  #words;

  /** @param {{watches: import("./watches.js").Watches, draft: object, words: object, robots: object, connected: () => boolean}} parts */
  constructor({ watches, draft, words, robots, connected }) {
    this.#watches = watches;
    this.#draft = draft;
    this.#words = words;
    this.#connected = connected;
    this.#form.querySelector(".actions").after(this.#warning); // below the button, so that the button does not move
    new Completion(this.#box, (before) => offersIn(before, { words, robots }), () => this.#edited());
    new Completion(byId("opt-robots"), (before) => offerRobots(before, { robots }), () => this.#edited());
    draft.on("change", () => this.#tried());
    words.on("change", () => { // a missing zone may exist now
      if (this.#error.hidden) return;
      draft.forgetError();
      this.#edited();
    });
    setInterval(() => this.#foretell(), 500);
    this.#form.addEventListener("submit", (e) => { e.preventDefault(); this.#submit(); });
    byId("subscribe").addEventListener("click", (e) => { if (e.detail > 1) e.preventDefault(); }); // a double click counts once
    this.#form.addEventListener("input", () => this.#edited());
    this.#box.addEventListener("scroll", () => { this.#marks.scrollTop = this.#box.scrollTop; });
    this.#box.addEventListener("keydown", (e) => {
      if (e.key !== "Enter" || e.shiftKey || e.isComposing) return;
      e.preventDefault();
      this.#submit();
    });
    byId("cancel-edit").addEventListener("click", () => this.#begin(null));
    byId("options").addEventListener("input", () => this.#summary());
    let hadNone = true;
    watches.on("list", () => {
      const none = watches.all.length === 0;
      if (none !== hadNone) byId("examples-fold").open = none;
      hadNone = none;
      if (this.#editing && !watches.get(this.#editing.id)) this.#begin(null);
    });
    this.#offerExamples();
    words.on("change", () => { this.#offerWords(); this.#offerExamples(); });
    new ResizeObserver(() => this.#fitBox()).observe(this.#form);
    this.#summary();
  }

  /** Takes a subscription into the box, to be changed. */
  edit(watch) {
    this.#begin(watch);
    this.#box.focus();
    this.#form.scrollIntoView({ block: "nearest" });
  }

  /** Restricts what is written to one robot. */
  forRobot(name) {
    this.#fields.robots = [name.replace(/[\\*?[]/g, "\\$&")];
    byId("options").open = true;
    this.#summary();
    this.#box.focus();
  }

  #begin(watch) {
    this.#draft.write(null);
    this.#editing = watch;
    this.#setText(watch?.spec.condition ?? "");
    this.#fields.fill(watch?.spec ?? {});
    this.#clearError();
    this.#summary();
    this.#label();
    if (watch && summarise(watch.spec).length) byId("options").open = true;
  }

  #label() {
    byId("composer-mode").textContent = this.#editing ? text.composer.changing : "";
    byId("cancel-edit").hidden = !this.#editing;
    const waiting = this.#busy && (this.#connected() ? text.composer.moment : text.map.waiting);
    byId("subscribe").textContent = waiting || (this.#editing ? text.cards.change : text.composer.subscribe);
    byId("subscribe").setAttribute("aria-disabled", String(this.#busy));
    byId("composer").classList.toggle("editing", Boolean(this.#editing));
  }

  /** Somebody has changed something: the broker tries it. */
  #edited() {
    this.#clearError();
    this.#fitBox();
    this.#summary();
    const condition = this.#box.value.trim() ? this.#box.value : "";
    this.#draft.write(condition ? { condition, ...this.#fields.peek() } : null);
    this.#foretell();
  }

  /** The broker has tried what is in the box. */
  #tried() {
    if (this.#draft.error && !this.#busy) this.#show(this.#draft.error, false);
    this.#foretell();
  }

  /** What it would do, while it is written. */
  #foretell() {
    const { matching, firings, running } = this.#draft;
    const said = !running ? "" : matching.known === 0 ? text.draft.nobody : `${text.draft.matching(matching)}; ${text.draft.fired(firings)}`;
    setText(byId("draft"), said);
    setText(this.#warning, this.#draft.warning);
    this.#warning.hidden = !this.#draft.warning;
  }

  async #submit() {
    if (this.#busy) return;
    const condition = this.#box.value.trim() ? this.#box.value : "";
    this.#draft.write(null); // it would be tried twice
    if (!condition) return this.#show({ message: text.composer.nothing });
    this.#busy = true;
    this.#label();
    try {
      const spec = { condition, ...this.#fields.read() };
      if (this.#editing) await this.#watches.change(this.#editing, spec);
      else await this.#watches.add(spec);
      this.#begin(null);
      byId("options").open = false;
    } catch (error) {
      this.#show(error);
    } finally {
      this.#busy = false;
      this.#label();
    }
  }

  /** Shows an error: below its field what is wrong, in the field where; the caret goes there unless somebody types. */
  #show(error, go = true) {
    const { field, position: place } = this.#fields.locate(error);
    const input = field ? byId(`opt-${field}`) : this.#box;
    this.#clearError();
    input.setAttribute("aria-invalid", "true");
    const where = place ? text.composer.where(place, input.value.includes("\n")) : "";
    const message = field ? this.#optionsError : this.#error;
    message.replaceChildren(...(where ? [h("span", { class: "where" }, where)] : []), error.message);
    message.hidden = false;
    if (field) this.#markOption(input, place, go);
    else if (place) this.#mark(place, go);
  }

  #markOption(input, place, go) {
    byId("options").open = true;
    if (!go) return;
    input.focus();
    if (!place) return;
    const from = offsetOf(input.value, place);
    input.setSelectionRange(from, wordEnd(input.value, from));
  }

  #mark(place, go) {
    const written = this.#box.value;
    const from = offsetOf(written, place);
    const to = wordEnd(written, from);
    const mark = h("mark", { "data-line": place.line, "data-column": place.column }, written.slice(from, to) || "\u00a0");
    this.#marks.replaceChildren(written.slice(0, from), mark, written.slice(to) + "\n");
    this.#marks.scrollTop = this.#box.scrollTop;
    if (!go) return;
    this.#box.focus();
    this.#box.setSelectionRange(from, from);
  }

  #clearError() {
    for (const message of [this.#error, this.#optionsError]) {
      message.hidden = true;
      message.textContent = "";
    }
    this.#marks.textContent = "";
    for (const field of this.#form.querySelectorAll("[aria-invalid]")) field.removeAttribute("aria-invalid");
  }

  #setText(text) {
    this.#box.value = text;
    this.#fitBox();
  }

  /** The box is as high as its text. */
  #fitBox() {
    this.#box.style.height = "auto";
    this.#box.style.height = `${this.#box.scrollHeight + 2}px`;
  }

  #summary() { byId("options-summary").textContent = summarise(this.#fields.peek()).join(" · "); }

  #offerExamples() {
    byId("examples").replaceChildren(...[...examples, ...fleetExamples(Object.keys(this.#words.zones))].map(({ condition, title }) =>
      h("button", { type: "button", class: "chip", title, onclick: () => { this.#box.value = condition; this.#edited(); this.#box.focus(); } }, h("code", {}, ...coloured(condition)))));
  }

  #offerWords() {
    const words = this.#words;
    const groups = [
      [text.words.reading, words.variables.map(({ name, doc }) => ({ name, doc }))],
      ...words.kinds.map((k) => [k.name, k.fields.map((f) => ({ name: `${k.name}.${f.name}`, doc: f.doc }))]),
      [text.words.topics, words.topicNames.map(({ name, detail }) => ({ name, doc: detail }))],
      [text.words.before, [{ name: "prev.position.x", doc: text.words.prev }]],
      [text.words.functions, words.functions.map((f) => ({ name: `${f.name}(${f.args})`, doc: f.doc }))],
      [text.words.zones, Object.keys(words.zones).map((name) => ({ name: `inside("${name}")`, doc: text.completion.zone }))],
    ];
    byId("words-list").replaceChildren(...groups.filter(([, names]) => names.length).map(([group, names]) =>
      h("div", { class: "word-group", role: "group", "aria-label": group }, h("span", { class: "word-label" }, group),
        ...names.map(({ name, doc }) => h("button", { type: "button", class: "word", title: doc, onclick: () => this.#insert(name) }, name)))));
  }

  #insert(name) {
    const { selectionStart: from, selectionEnd: to, value } = this.#box;
    const blank = (c) => c === undefined || /[\s([,!]/.test(c);
    const inserted = (blank(value[from - 1]) ? "" : " ") + name + (blank(value[to]) || value[to] === ")" ? "" : " ");
    this.#box.setRangeText(inserted, from, to, "end");
    this.#edited();
    this.#box.focus();
  }
}
