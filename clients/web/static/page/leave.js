/**
 * Ends the tab's motion, subscriptions and connections when the user leaves. Browsers keep
 * the sockets of a page open for as long as the Back button can restore it.
 * @param {{connections: import("./connections.js").Connections, drive: import("./drive.js").Drive, watches: import("./watches.js").Watches}} parts
 */
export function endOnLeave({ connections, drive, watches }) {
  addEventListener("pagehide", (event) => {
    drive.release();
    // Any other end may be a reload, which resumes the session. If it is not, the session expires.
    if (event.persisted) watches.suspend();
    connections.closeAll();
  });
  addEventListener("pageshow", (event) => { if (event.persisted) location.reload(); });
}
