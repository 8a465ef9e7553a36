import { byId, h, setText } from "./dom.js";
import { isOverloaded, tolerated } from "./lag.js";
import { text } from "./text.js";

const period = 250; // ms

/** Shows the largest lag beside the connection's status, where every view has it. @param {() => import("./lag.js").Lag[]} lags */
export function showLag(lags) {
  const notice = h("strong", { id: "lag", title: text.lag.explanation, "aria-live": "off", hidden: true });
  byId("connection-text").after(notice);
  const update = () => {
    const seconds = Math.max(...lags().map((lag) => lag.seconds));
    notice.hidden = seconds < tolerated && !isOverloaded();
    if (!notice.hidden) setText(notice, text.lag.behind(seconds));
  };
  setInterval(update, period);
  for (const lag of lags()) lag.on("overload", update);
}
