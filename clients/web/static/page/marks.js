import { byId, h, setText } from "./dom.js";
import { text } from "./text.js";

/** @typedef {"breach" | "exceeded" | "held" | "blind" | "limited"} Mark */

const spriteSize = 16; // units of the paths below
const labelHeight = 13; // px, as the mark of a limit without its tail
const crowdSize = 12; // px, of a mark among many robots

/** Each mark has a shape of its own, so it can be read without its colour. Most urgent first. */
const looks = {
  breach: { colour: "danger", shape: "M5 1h6l4 4v6l-4 4H5l-4-4V5z", sign: "M5.3 5.3l5.4 5.4m0-5.4l-5.4 5.4" },
  exceeded: { colour: "danger", shape: "M8 0l8 15H0z", sign: "M8 5v5m0 1.2v2" },
  held: { colour: "c3", shape: "M2 2h12v12H2z", sign: "M6 4.5v7m4-7v7" },
  blind: { colour: "c4", shape: "M8 0l8 8-8 8-8-8z", sign: "M4 8h8" },
  limited: { colour: "c1", shape: "M0 0h16v13h-5l-3 3-3-3H0z", sign: "M12 2L5 4.7l7 2.6M4 10.5h8" },
};
const kinds = /** @type {Mark[]} */ (Object.keys(looks));

/** @param {import("./rules.js").RuleState} rule */
export function inBreach(rule) { return rule.expect === "never" && rule.state === "active"; }

/** @param {{rules: import("./rules.js").RuleState[], hold: object | null}} robot @returns {Mark[]} most urgent first */
export function marksOf({ rules, hold }) {
  const applies = {
    breach: rules.some(inBreach),
    exceeded: rules.some((rule) => rule.exceeded),
    held: hold !== null,
    blind: rules.some((rule) => rule.state === "blind"),
    limited: rules.some((rule) => rule.limiting),
  };
  return kinds.filter((kind) => applies[kind]);
}

/** The marks of rules and holds on the map, and their legend. */
export class Marks {
  #parts;
  /** The legend's entries. Their canvases are also the map's sprites. */
  #entries = Object.fromEntries(kinds.map((kind) => {
    const sprite = h("canvas", { "aria-hidden": "true" });
    const label = h("span");
    return [kind, { sprite, label, item: h("li", { "data-mark": kind }, sprite, label) }];
  }));

  /** @param {{robots: import("./robots.js").Robots, theme: any, words: import("./words.js").Words}} parts */
  constructor(parts) {
    this.#parts = parts;
    byId("legend").append(...kinds.map((kind) => this.#entries[kind].item));
    parts.theme.on("change", () => this.#paintSprites());
    parts.robots.on("listed", () => this.#showLegend());
    this.#paintSprites();
  }

  /**
   * Paints a row of marks above each robot, and a ring around those with an alarm. In a crowd, only the most urgent mark fits.
   * @param {CanvasRenderingContext2D} c
   * @param {number} ratio device pixels per CSS pixel
   * @param {{robot: {marks: Mark[]}, o: {x: number, y: number, reach: number}}[]} shown
   * @param {boolean} crowded
   */
  paint(c, ratio, shown, crowded) {
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.strokeStyle = this.#parts.theme.danger;
    c.lineWidth = 2;
    const size = crowded ? crowdSize : spriteSize;
    for (const alarms of [false, true]) { // alarms go on top
      for (const { robot: { marks }, o } of shown) {
        if (marks.length === 0 || (looks[marks[0]].colour === "danger") !== alarms) continue;
        const radius = alarms ? o.reach + 3 : o.reach - 1;
        if (alarms) {
          c.beginPath();
          c.arc(o.x, o.y, radius, 0, 2 * Math.PI);
          c.stroke();
        }
        const count = crowded ? 1 : marks.length;
        const left = o.x - (size * count) / 2;
        for (let i = 0; i < count; i++) c.drawImage(this.#entries[marks[i]].sprite, left + i * size, o.y - radius - size, size, size);
        if (!crowded && marks.at(-1) === "limited") this.#paintLimitLabel(c, left + count * size, o.y - radius - size);
      }
    }
  }

  /** Extends the mark of a limit into a label, which cannot be taken for a robot. @param {CanvasRenderingContext2D} c @param {number} left @param {number} top */
  #paintLimitLabel(c, left, top) {
    const { theme } = this.#parts;
    const label = text.marks.names.limited;
    c.font = `600 10px ${theme.font}`;
    c.textAlign = "left";
    c.textBaseline = "middle";
    c.fillStyle = theme[looks.limited.colour];
    c.fillRect(left - 1, top, c.measureText(label).width + 4, labelHeight);
    c.fillStyle = theme.floor;
    c.fillText(label, left, top + labelHeight / 2 + 0.5);
  }

  #paintSprites() {
    const { theme } = this.#parts;
    const scale = Math.max(1.5, Math.ceil(devicePixelRatio));
    for (const kind of kinds) {
      const { sprite } = this.#entries[kind];
      sprite.width = spriteSize * scale;
      sprite.height = spriteSize * scale;
      const c = sprite.getContext("2d");
      c.scale(scale, scale);
      c.fillStyle = theme[looks[kind].colour];
      c.fill(new Path2D(looks[kind].shape));
      c.strokeStyle = theme.floor;
      c.lineWidth = 2;
      c.stroke(new Path2D(looks[kind].sign));
    }
  }

  #showLegend() {
    const robots = this.#parts.robots.all;
    const recorded = this.#parts.words.extras.includes("replay");
    const ruled = robots.some((robot) => robot.rules.length > 0);
    for (const kind of kinds) {
      const { item, label } = this.#entries[kind];
      const marked = robots.filter((robot) => robot.marks.includes(kind)).length;
      setText(label, text.marks.count(kind, marked, recorded));
      item.classList.toggle("none", marked === 0);
      item.hidden = marked === 0 && (!ruled || recorded);
    }
    byId("legend").hidden = !ruled && !robots.some((robot) => robot.hold);
  }
}
