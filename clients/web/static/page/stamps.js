/**
 * Paints a thousand small shapes, where a browser without a graphics processor takes six milliseconds to fill their
 * paths. Each heading and each place within a pixel is drawn once, and kept as the pixels that it covers. Those are
 * written into a picture that is as large as the crowd.
 */
const headings = 64;
const places = 4; // within a pixel, along each axis
const step = 64; // px by which the picture grows
const mostPixels = 1 << 20; // a larger picture costs more than paths do
const tau = 2 * Math.PI;

export class Stamps {
  #shape;
  #sketch = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
  #layer = document.createElement("canvas").getContext("2d");
  #picture = null;
  #masks = []; // by heading and place: x, y, alpha of each pixel
  #length = 0; // px of the shapes that those are of
  #half = 0; // px from the corner of a mask to its centre
  #colour = "";
  #clear = 0; // a pixel of that colour that is not to be seen

  /** @param {function} shape paints one {x, y, heading, length} on a context, within 0.7 of its length from its centre */
  constructor(shape) { this.#shape = shape; }

  /** Paints outlines as shapes of one length (CSS px). Returns false if they lie too far apart for that. */
  paint(c, outlines, length, ratio, colour) {
    this.#prepare(length * ratio, colour);
    let [left, top, right, bottom] = [Infinity, Infinity, -Infinity, -Infinity];
    for (const o of outlines) {
      left = Math.min(left, o.x);
      top = Math.min(top, o.y);
      right = Math.max(right, o.x);
      bottom = Math.max(bottom, o.y);
    }
    [left, top] = [Math.floor(left * ratio), Math.floor(top * ratio)];
    const [width, height] = [right * ratio - left, bottom * ratio - top].map((n) => step * Math.ceil((n + 2 * this.#half + 1) / step));
    if (!outlines.length || !(width * height <= mostPixels)) return false;
    const pixels = this.#blank(width, height);
    for (const o of outlines) {
      const x = Math.floor((o.x * ratio - left) * places);
      const y = Math.floor((o.y * ratio - top) * places);
      const mask = this.#mask(Math.round((o.heading / tau) * headings) & (headings - 1), x % places, y % places);
      const corner = Math.floor(y / places) * width + Math.floor(x / places);
      for (let i = 0; i < mask.length; i += 3) pixels[4 * (corner + mask[i + 1] * width + mask[i]) + 3] += mask[i + 2];
    }
    this.#layer.putImageData(this.#picture, 0, 0);
    c.save();
    c.resetTransform();
    c.drawImage(this.#layer.canvas, left - this.#half, top - this.#half);
    c.restore();
    return true;
  }

  #prepare(length, colour) {
    const s = this.#sketch;
    if (length !== this.#length) {
      [this.#length, this.#half, this.#masks] = [length, Math.ceil(0.7 * length) + 1, new Array(headings * places * places)];
      s.canvas.width = s.canvas.height = 2 * this.#half;
    }
    if (colour === this.#colour) return;
    s.fillStyle = this.#colour = colour;
    s.fillRect(0, 0, 1, 1);
    const pixel = s.getImageData(0, 0, 1, 1).data.fill(0, 3);
    this.#clear = new Uint32Array(pixel.buffer)[0];
  }

  #blank(width, height) {
    if (this.#picture?.width !== width || this.#picture.height !== height) {
      this.#picture = new ImageData(width, height);
      Object.assign(this.#layer.canvas, { width, height });
    }
    new Uint32Array(this.#picture.data.buffer).fill(this.#clear);
    return this.#picture.data;
  }

  #mask(heading, x, y) {
    return (this.#masks[(heading * places + y) * places + x] ??= this.#draw((heading * tau) / headings, (x + 0.5) / places, (y + 0.5) / places));
  }

  #draw(heading, x, y) {
    const [s, side] = [this.#sketch, 2 * this.#half];
    s.clearRect(0, 0, side, side);
    s.beginPath();
    this.#shape(s, { x: this.#half + x, y: this.#half + y, heading, length: this.#length });
    const { data } = s.getImageData(0, 0, side, side);
    const mask = [];
    for (let i = 0; i < side * side; i++) if (data[4 * i + 3]) mask.push(i % side, Math.floor(i / side), data[4 * i + 3]);
    return Uint8Array.from(mask);
  }
}
