import { siteEvents, siteURL } from "./api.js";
import { byId } from "./dom.js";

/** Keys that work wherever nobody types: to the search, to the condition, to the tabs, and help on all keys. */
export class Keys {
  constructor({ views, replay, sidebars }) {
    const dialog = byId("keys");
    const actions = {
      "/": () => byId("robots-filter").focus(),
      c: () => { views.show("conditions"); byId("condition").focus(); },
      g: () => byId("plot-open").click(),
      m: () => byId("map").focus(),
      t: () => byId("time").focus(),
      1: () => views.show("conditions"),
      2: () => views.show("robot"),
      3: () => views.show("fleet"),
      4: () => views.show("rules"),
      "?": () => dialog.showModal(),
    };
    document.addEventListener("keydown", (e) => {
      if (e.ctrlKey || e.metaKey || e.altKey || e.defaultPrevented || dialog.open) return;
      if (e.key === " " && !e.target.matches("input:not([type=range]), textarea, select, button, summary, [contenteditable]") && (e.repeat ? replay.view : replay.toggle())) e.preventDefault();
      if (e.target.matches("input, textarea, select, [contenteditable]")) return;
      const action = actions[e.key];
      if (!action) return;
      e.preventDefault();
      if ("/c1234".includes(e.key)) sidebars.reveal();
      action();
    });
    byId("keys-open").addEventListener("click", () => dialog.showModal());
    byId("keys-close").addEventListener("click", () => dialog.close());
    const manualPath = byId("manual").getAttribute("href");
    siteEvents.on("change", () => { byId("manual").href = siteURL(manualPath); });
  }
}
