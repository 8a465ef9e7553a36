/**
 * Hold all while the other scripts load. index.html loads this module first, and the button is disabled until it has run.
 * It has no imports, because each would cost a round trip. No module may import it either: with a token in the
 * address, an import resolves to another URL than the script element, and runs a second copy.
 */

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

const loading = new AbortController();
const { signal } = loading;
/** @type {number | null} ms, Unix; null if no hold is waiting */
let clickedAt = null;

/** @param {number | null} time */
function setClick(time) {
  clickedAt = time;
  byId("early-hold").hidden = time === null;
}

/** @param {boolean} hasFailed */
function showLoadFailure(hasFailed) {
  byId("hold-all").toggleAttribute("disabled", hasFailed);
  byId("load-failure").hidden = !hasFailed;
  byId("early-hold").hidden = true;
}

byId("hold-all").addEventListener("handover", (event) => {
  /** @type {CustomEvent} */ (event).detail.clickedAt = clickedAt;
  loading.abort();
  showLoadFailure(false);
}, { signal });
byId("hold-all").addEventListener("click", () => setClick(Date.now()), { signal });
byId("early-hold-cancel").addEventListener("click", () => {
  setClick(null);
  byId("hold-all").focus();
}, { signal });
byId("app").addEventListener("error", () => showLoadFailure(true), { signal }); // a script did not arrive
for (const type of ["error", "unhandledrejection"]) window.addEventListener(type, () => showLoadFailure(true), { signal });
showLoadFailure(false);
