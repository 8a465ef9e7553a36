import { CallboardError } from "./errors.js";

const interruptedStatus = 130;
const exitDelay = 1000; // ms that the program's own cleanup may take

/**
 * Lets Ctrl-C close a client and end the program, without an error text. It does nothing in a browser.
 * @param {() => void} close
 * @returns {() => void} undoes it
 */
export function exitOnInterrupt(close) {
  const { process } = globalThis;
  if (!process?.once) return () => {};
  const interrupt = () => {
    process.exitCode = interruptedStatus;
    process.on("uncaughtException", reportUnlessClosed);
    setTimeout(() => process.exit(), exitDelay).unref();
    close();
  };
  process.once("SIGINT", interrupt);
  return () => process.off("SIGINT", interrupt);
}

/** @param {unknown} error the calls that were open when the client closed fail, which is no news */
function reportUnlessClosed(error) {
  const isFromClose = error instanceof CallboardError && ["closed", "lost"].includes(error.code);
  if (!isFromClose) console.error(error);
}
