import { byId, setText, throttled } from "./dom.js";
import { hasSeveralScanners } from "./feed.js";
import { count, rate } from "./format.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";
import { Slip } from "./slip.js";

const most = 250; // kept
const period = 120; // ms between changes of the list, at least
const share = 8; // times as long as a change took, the page does other things
const faultPeriod = 5000; // ms between faults that are told

/**
 * The notifications as they come, newest first; gaps and robots' comings and
 * goings stand among them. The list holds still while somebody reads in it:
 * scrolled down, a slip open, the pointer or the focus inside, or held by its button.
 */
export class Notices {
  #watches;
  #robots;
  #map;
  #words;
  #ghost;
  #list = byId("notices");
  #waiting = []; // newest first, not in the list yet
  #missed = 0; // of those that waited, dropped for the bound
  #lost = 0; // in gaps, since the list was cleared
  #slips = []; // in the list, newest first
  #filter = null; // a Watch
  #paused = false;
  #isRewound = false; // the listed slips are of another position of a recording
  #pointed = false;
  #open = null; // a Slip
  #cost = 0; // ms that the last change of the list took
  #faults = { at: 0, untold: 0 };
  #spoken = { at: 0, news: 0 };
  #flush = throttled(() => Math.max(period, share * this.#cost), () => this.#show());

  constructor({ client, watches, robots, map, words, ghost }) {
    this.#watches = watches;
    this.#robots = robots;
    this.#map = map;
    this.#words = words;
    this.#ghost = ghost;
    watches.on("notified", (n) => this.#notified(n));
    watches.on("rewind", () => this.#rewind());
    watches.on("holds", ({ watch, robot, holds }) => {
      robots.know(robot).holds(watch.id, watch.colour, holds, performance.now());
      map.draw();
    });
    watches.on("replaced", (watch) => this.#drop(watch));
    watches.on("sampling", (watch) => this.#add({ kind: "sampling", at: timeAxis.now, text: text.lag.sampling(watch.spec.condition), source: "" }));
    timeAxis.on("format", () => this.#slips.forEach((slip) => slip.stamp()));
    client.on("gap", (m) => this.#gap(m));
    client.on("fault", (f) => this.#fault(f));
    robots.on("told", (m) => this.#robot(m));
    // A robot that returns while the connection is down appears only in the list.
    robots.on("list", throttled(500, () => this.#returned((m) => !m.device && robots.get(m.robot)?.state === "up" && robots.get(m.robot).since > m.since)));
    client.on("failure", (f) => this.#failed(f));
    watches.on("list", () => { if (this.#filter && !watches.get(this.#filter.id)) this.filter(null); });
    watches.on("list", () => this.#empty());
    byId("notices-pause").addEventListener("click", () => this.#pause(!this.#paused));
    byId("notices-clear").addEventListener("click", () => this.#clear());
    byId("notices-filter").addEventListener("click", () => this.filter(null));
    byId("notices-search").addEventListener("input", () => this.#arrange());
    byId("notices-more").addEventListener("click", () => this.#release());
    // Not pointerenter: the list slides under a resting pointer when the examples disappear.
    this.#list.addEventListener("pointermove", (e) => { this.#pointed = e.pointerType === "mouse"; });
    this.#list.addEventListener("pointerleave", () => { this.#pointed = false; this.#flush(); });
    this.#list.addEventListener("focusout", () => this.#flush());
    this.#list.addEventListener("scroll", () => { if (this.#list.scrollTop < 4) this.#flush(); }, { passive: true });
    setInterval(() => this.#count(), 500);
    this.#count();
  }

  /** How many are in the list. */
  get length() { return this.#slips.length; }
  /** Of the newest: {robot, time, kind}. */
  get newest() {
    const e = this.#slips[0]?.entry;
    return e ? { kind: e.kind, robot: e.robot ?? "", time: e.time ?? 0 } : null;
  }

  /** Shows only one subscription's; null shows all. */
  filter(watch) {
    this.#filter = watch;
    const button = byId("notices-filter");
    button.hidden = !watch;
    if (watch) {
      button.dataset.colour = watch.colour;
      button.textContent = text.notices.only(watch.spec.condition);
      button.title = text.notices.all;
    }
    this.#arrange();
  }

  #arrange() {
    for (const slip of this.#slips) slip.item.hidden = !this.#passes(slip);
    this.#empty();
  }

  #notified({ notification, matches, recorded }) {
    const now = performance.now();
    const robot = this.#robots.know(notification.robot);
    const current = recorded?.isPast ? [] : matches;
    for (const { watch, state } of current) {
      if (watch.flood) continue;
      if (state === false) robot.matches.delete(watch.id);
      else robot.matched(watch.id, watch.colour, now);
    }
    for (const match of current) this.#map.pairs.add(notification, match, now);
    this.#map.draw();
    const pose = recorded ? recorded.pose : robot.poseAt(notification.time);
    const mount = robot.mounts.get(`${notification.interface}:${notification.index}`);
    this.#add({ kind: "notification", at: timeAxis.at(notification), robot: notification.robot, time: notification.time, notification, matches, pose, mount, hasSeveralScanners: hasSeveralScanners(robot) });
  }

  /** Replaces the list as soon as nobody reads it. */
  #rewind() {
    this.#robots.forEach((robot) => robot.matches.clear());
    this.#waiting = [];
    this.#missed = 0;
    this.#isRewound = true;
    this.#flush();
  }

  /** Removes the matches of an edited subscription, which would pass for those of its successor. */
  #drop(watch) {
    const isAffected = (entry) => entry.matches?.some((m) => m.watch === watch);
    const without = (entry) => {
      if (!isAffected(entry)) return [entry];
      const matches = entry.matches.filter((m) => m.watch !== watch);
      return matches.length ? [{ ...entry, matches }] : [];
    };
    if (this.#ghost.entry && isAffected(this.#ghost.entry)) this.#ghost.show(null);
    this.#waiting = this.#waiting.flatMap(without);
    this.#slips = this.#slips.flatMap((slip) => (isAffected(slip.entry) ? without(slip.entry).map((entry) => this.#slipOf(entry)) : [slip]));
    this.#list.replaceChildren(...this.#slips.map((slip) => slip.item));
    this.#robots.forEach((robot) => robot.matches.delete(watch.id));
    this.#map.draw();
    this.#arrange();
    this.#flush();
  }

  #slipOf(entry) { return new Slip(entry, this.#words, (slip) => this.#toggle(slip)); }

  /** A gap scrolls away with the list, so its count stands above. */
  #gap(m) {
    if (m.to) this.#lost += m.to - m.from + 1;
    this.#add({ kind: "gap", at: timeAxis.now, text: text.notices.gap(m), source: m.source });
  }

  /** What is about a subscription is shown at its card. */
  #failed(f) {
    if (!this.#watches.get(f.id)) this.#add({ kind: "gap", at: timeAxis.now, text: f.message, source: "" });
  }

  /** Faults may come with every message: one is told every few seconds, the others are counted. */
  #fault(f) {
    const at = Date.now();
    if (at - this.#faults.at < faultPeriod) {
      this.#faults.untold++;
      return;
    }
    this.#add({ kind: "gap", at: timeAxis.now, text: text.notices.fault(f.reason, this.#faults.untold), source: f.source });
    this.#faults = { at, untold: 0 };
  }

  /** Puts "is away" notices in the past tense. @param {(m: {robot: string, device?: string}) => boolean} isBack */
  #returned(isBack) {
    const end = (entry) => entry.away && isBack(entry.away) && Object.assign(entry, { kind: "returned", text: text.notices.robot({ ...entry.away, state: "returned" }), away: null });
    this.#waiting.forEach(end);
    for (const slip of this.#slips) if (end(slip.entry)) slip.reword();
  }

  #robot(m) {
    if (m.state === "up") this.#returned((away) => away.robot === m.robot && away.device === m.device);
    this.#add({ kind: m.state === "up" ? "up" : "away", at: timeAxis.now, robot: m.robot, text: text.notices.robot(m), source: m.source, away: m.state === "away" ? m : null });
  }

  #add(entry) {
    this.#waiting.unshift(entry);
    if (this.#waiting.length > most) {
      this.#waiting.pop();
      this.#missed++;
    }
    this.#flush();
  }

  get #held() {
    const focused = this.#list.contains(document.activeElement) && document.activeElement.matches(":focus-visible");
    return this.#paused || this.#pointed || this.#open !== null || focused || this.#list.scrollTop > 4;
  }

  #show() {
    this.#count();
    if (!this.#waiting.length && !this.#isRewound) return this.#more(0);
    if (this.#held) return this.#more(this.#waiting.length + this.#missed);
    this.#insert();
  }

  #insert() {
    const begun = performance.now();
    if (this.#isRewound) for (const old of this.#slips.splice(0)) old.item.remove();
    this.#isRewound = false;
    const fresh = this.#waiting.map((entry) => this.#slipOf(entry));
    for (const slip of fresh) slip.item.hidden = !this.#passes(slip);
    this.#list.prepend(...fresh.map((s) => s.item));
    this.#slips = [...fresh, ...this.#slips];
    for (const old of this.#slips.splice(most)) old.item.remove();
    this.#waiting = [];
    this.#missed = 0;
    this.#more(0);
    this.#empty();
    if (fresh.length) this.#speak(fresh.length);
    this.#cost = performance.now() - begun;
  }

  #passes({ entry, text: all }) {
    if (this.#filter && !entry.matches?.some((m) => m.watch === this.#filter)) return false;
    const low = all.toLowerCase();
    return byId("notices-search").value.toLowerCase().split(/\s+/).every((w) => low.includes(w));
  }

  #more(n) {
    const button = byId("notices-more");
    const isOutdated = this.#isRewound && this.#slips.length > 0;
    button.hidden = n === 0 && !isOutdated;
    if (!button.hidden) setText(button, isOutdated ? text.notices.outdated : text.notices.fresh(n));
  }

  /** Lets in what waits. */
  #release() {
    this.#close();
    this.#pointed = false;
    this.#pause(false);
    this.#list.scrollTop = 0;
    this.#insert();
  }

  #toggle(slip) {
    const again = this.#open === slip;
    this.#close();
    if (again) return;
    this.#open = slip;
    slip.open();
    this.#ghost.show(slip.entry, () => this.#close());
  }

  #close() {
    const slip = this.#open;
    this.#open = null;
    slip?.close();
    if (slip && this.#ghost.entry === slip.entry) this.#ghost.show(null);
    this.#flush();
  }

  #pause(on) {
    this.#paused = on;
    const button = byId("notices-pause");
    button.setAttribute("aria-pressed", String(on));
    button.querySelector("use").setAttribute("href", on ? "#i-play" : "#i-pause");
    this.#flush();
  }

  #clear() {
    this.#close();
    this.#slips = [];
    this.#waiting = [];
    this.#missed = 0;
    this.#lost = 0;
    this.#list.replaceChildren();
    this.#more(0);
    this.#empty();
  }

  #count() {
    byId("notices-lost").hidden = !this.#lost;
    setText(byId("notices-lost"), text.notices.lost(this.#lost));
    const { total } = this.#watches.meter;
    setText(byId("notices-count"), total ? `${count(total)} · ${rate(this.#watches.meter.rate())}` : "");
  }

  #empty() {
    const any = this.#slips.some((s) => !s.item.hidden);
    byId("notices-empty").hidden = any;
    const some = this.#watches.all.length > 0;
    setText(byId("notices-empty"), text.notices.empty(some));
  }

  /** Tells a screen reader now and then how many have come, not each. */
  #speak(n) {
    this.#spoken.news += n;
    if (Date.now() - this.#spoken.at < 10_000) return;
    const newest = this.#slips[0];
    setText(byId("notices-spoken"), text.notices.spoken(this.#spoken.news, newest.text));
    this.#spoken = { at: Date.now(), news: 0 };
  }
}
