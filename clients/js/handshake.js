// If a server upgrades the connection but picks no subprotocol, Node 26's WebSocket reports an error and leaves the
// TCP socket open. Each retry would leak one, and the program could not exit. Only diagnostics channels expose it.

/** @typedef {{request?: object, socket?: import("node:net").Socket}} Handshake */

const diagnostics = globalThis.process?.getBuiltinModule?.("node:diagnostics_channel");
const asyncHooks = globalThis.process?.getBuiltinModule?.("node:async_hooks");

/** @type {import("node:async_hooks").AsyncLocalStorage<Handshake> | undefined} */
const currentHandshake = asyncHooks && new asyncHooks.AsyncLocalStorage();
/** @type {WeakMap<object, Handshake>} */
const handshakesByRequest = new WeakMap();

diagnostics?.subscribe("undici:request:create", (/** @type {any} */ { request }) => {
  const handshake = currentHandshake?.getStore();
  // Later requests in this context come from the program's callbacks.
  if (!handshake || handshake.request) return;
  handshake.request = request;
  handshakesByRequest.set(request, handshake);
});

diagnostics?.subscribe("undici:client:sendHeaders", (/** @type {any} */ { request, socket }) => {
  const handshake = handshakesByRequest.get(request);
  const isShared = socket.alpnProtocol === "h2";
  if (handshake && !isShared) handshake.socket = socket;
});

/**
 * Opens a WebSocket whose TCP socket is closed if the handshake fails.
 * @param {typeof WebSocket} Socket
 * @param {string} address
 * @param {string[]} subprotocols
 * @returns {WebSocket}
 */
export function openWebSocket(Socket, address, subprotocols) {
  const isBuiltIntoNode = currentHandshake && Socket === globalThis.WebSocket;
  if (!isBuiltIntoNode) return new Socket(address, subprotocols);
  /** @type {Handshake} */
  const handshake = {};
  const webSocket = currentHandshake.run(handshake, () => new Socket(address, subprotocols));
  webSocket.addEventListener("error", () => handshake.socket?.destroy());
  return webSocket;
}
