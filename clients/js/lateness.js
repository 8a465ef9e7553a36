const late = 1000; // ms
const runWindow = 2 ** 30; // only `callboard run` announces it

/** Warns a program that acts on old notifications. */
export class Lateness {
  #isInRun = false;
  #mayWarn;

  /** @param {boolean} mayWarn */
  constructor(mayWarn) { this.#mayWarn = mayWarn; }

  /** @param {number} window */
  welcomed(window) { this.#isInRun = window >= runWindow; }

  /** @param {number} waitingSince ms, of performance.now(): since when a notification that the program takes has waited */
  note(waitingSince) {
    const waited = performance.now() - waitingSince;
    if (waited <= late || !this.#mayWarn || this.#isInRun) return;
    this.#mayWarn = false;
    console.warn(`callboard: the program is slow: it took a notification ${(waited / 1000).toFixed(1)} s late; call read for the present value, or pass keep: "latest" to skip old matches`);
  }
}
