/** Where this tab keeps what it needs to come back after a reload. */
const scope = location.pathname.replace(/[^/]*$/, "").slice(1); // a clip's viewer shares its broker's origin
const stateKey = `${scope}callboard.session`;
const watchesKey = `${scope}callboard.subscriptions`;

function load(key) {
  try {
    return JSON.parse(sessionStorage.getItem(key));
  } catch {
    return null; // not ours, or storage is forbidden
  }
}

function save(key, value) {
  try {
    sessionStorage.setItem(key, JSON.stringify(value));
  } catch {
    // full or forbidden: the tab then begins anew after a reload
  }
}

export const watchStore = { load: () => load(watchesKey) ?? [], save: (v) => save(watchesKey, v) };

/**
 * The store for Client. A duplicated tab has a copy of the storage: it may not
 * use the same client id, or the two would take the session from each other.
 * A lock that lives as long as the page tells whose it is.
 */
export async function openStore() {
  let stored = load(stateKey);
  if (stored && !(await owns(stored.client))) {
    stored = null;
    sessionStorage.removeItem(stateKey);
  }
  return {
    load: () => stored,
    save: (state) => {
      if (state.client !== stored?.client) owns(state.client);
      stored = state;
      save(stateKey, state);
    },
  };
}

/** The broker's WebSocket beside a page: "https://host/" → "wss://host/ws". */
export function besidePage(page) {
  const url = new URL("ws", page);
  url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
  url.search = url.hash = "";
  url.username = url.password = ""; // the browser sends what it was opened with
  return url.href;
}

/** Tells whether this page holds the client id; a page being left gets 0.5 s to let go. */
async function owns(client) {
  if (!navigator.locks) return true; // only on https and localhost
  // The first request has no deadline, because a busy browser can take longer than that to grant a free lock.
  return (await lock(client, { ifAvailable: true })) || lock(client, { signal: AbortSignal.timeout(500) });
}

/** Requests a lock, and holds it until the page goes. @param {string} client @param {LockOptions} options @returns {Promise<boolean>} */
function lock(client, options) {
  return new Promise((resolve) => {
    navigator.locks
      .request(`callboard:${client}`, options, (granted) => {
        resolve(granted !== null);
        return granted && new Promise(() => {});
      })
      .catch(() => resolve(false));
  });
}
