/** The page: makes the parts and connects them. */
import { api } from "./api.js";
import { Connections } from "./connections.js";
import { Lag } from "./lag.js";
import { showLag } from "./lagnotice.js";
import { showTroubles } from "./troublenotice.js";
import { showUpgrade } from "./upgrade.js";
import { endOnLeave } from "./leave.js";
import { throttled } from "./dom.js";
import { besidePage, openStore, watchStore } from "./identity.js";
import { Theme } from "./theme.js";
import { Robots } from "./robots.js";
import { Layers } from "./layers.js";
import { FloorPlans } from "./floorplan.js";
import { Floods } from "./flood.js";
import { Simulation } from "./simulation.js";
import { Feed } from "./feed.js";
import { WorldMap } from "./map.js";
import { Watches } from "./watches.js";
import { Composer } from "./composer.js";
import { Cards } from "./cards.js";
import { Notices } from "./notices.js";
import { Roster } from "./roster.js";
import { Rules } from "./rules.js";
import { Clips } from "./clips.js";
import { Draft } from "./draft.js";
import { DraftTerms } from "./draftterms.js";
import { Drive } from "./drive.js";
import { Fleet } from "./fleet.js";
import { Ghost } from "./ghost.js";
import { Goals } from "./goals.js";
import { Holds } from "./holds.js";
import { Marks } from "./marks.js";
import { Matches } from "./matches.js";
import { Overview } from "./overview.js";
import { subscribeStarter } from "./starter.js";
import { RobotHold } from "./robothold.js";
import { RobotWhy } from "./robotwhy.js";
import { Sidebars } from "./sidebars.js";
import { Address } from "./address.js";
import { Keys } from "./keys.js";
import { Past } from "./past.js";
import { Pauses } from "./pauses.js";
import { Paths } from "./paths.js";
import { Plot } from "./plot.js";
import { RobotPanel } from "./panel.js";
import { Sensors } from "./sensors.js";
import { Moment } from "./moment.js";
import { RecordedMatches } from "./recordedmatches.js";
import { Replay } from "./replay.js";
import { TimeLine } from "./timeline.js";
import { text } from "./text.js";
import { TopicList } from "./topiclist.js";
import { Views } from "./views.js";
import { Words } from "./words.js";
import { Zones } from "./zones.js";
import { Link } from "./link.js";
import { Network } from "./network.js";
import { Diagram } from "./diagram.js";

const listPeriod = 5000; // ms between looks at the list of robots; longer if it is
const many = 100; // robots of which the list is looked at so often
const linger = 30; // s that the broker keeps what comes for a tab: one that is closed looks like one that is reloaded
const networkPeriod = 600; // ms between looks at the list of brokers, if there are several

async function start() {
  const brokers = [besidePage(document.baseURI)];
  const config = { brokers, sides: false, backoff: [250, 5000] }; // the broker that the page is from; if that is gone, another of the network
  const connections = new Connections(brokers[0], tokenOf(document.baseURI));
  const client = connections.create({ ...config, linger, store: await openStore() }); // the user's subscriptions and commands
  const viewer = connections.create({ ...config, anonymous: true }); // what the map shows: no flood of notifications stands before it
  const mapLag = new Lag(viewer);
  const theme = new Theme();
  const robots = new Robots();
  const layers = new Layers();
  const plans = new FloorPlans(() => map.refit());
  const network = new Network();
  const pauses = new Pauses();
  const words = new Words();
  const zones = new Zones({ words });
  const newClient = (more) => connections.create({ ...config, ...more });
  const floods = new Floods({ client: newClient, words });
  const watches = new Watches({ client, store: watchStore, floods });
  const views = new Views();
  const matches = new Matches(watches);
  const marks = new Marks({ robots, theme, words });
  const map = new WorldMap({ robots, theme, layers, plans, network, zones, marks, matches });
  const overview = new Overview({ robots, watches, matches, map, marks, plans, theme, pauses });
  const ghost = new Ghost({ map, robots });
  const feed = new Feed({ client: viewer, lag: mapLag, robots, layers, inView: () => overview.inView, changed: () => map.draw() });
  const past = new Past({ watches, robots });
  const draft = new Draft({ client: connections.create({ ...config, anonymous: true }), floods, robots });
  const sensors = new Sensors({ client: viewer });
  const composer = new Composer({ watches, draft, words, robots, connected: () => client.status.name === "attached" });
  const notices = new Notices({ client, watches, robots, map, words, ghost });
  new Cards({ client: viewer, watches, robots, pauses, edit: (w) => composer.edit(w), filter: (w) => notices.filter(w) });
  new Roster({ robots, views, watches, matches, pauses });
  const watchRobot = (name) => { views.show("conditions"); composer.forRobot(name); };
  const showPast = (entry) => ghost.show(entry);
  const timeline = new TimeLine({ past, theme, show: showPast });
  const replay = new Replay({ watches, theme, words });
  const moment = new Moment({ replay, robots, feed, sensors });
  const recordedMatches = new RecordedMatches({ replay, watches });
  const paths = new Paths({ replay, robots, map, layers });
  const plot = new Plot({ client: () => newClient({ anonymous: true }), robots, watches, words, theme, replay, paths });
  const address = new Address({ views, robots, watches, map, overview, timeline, replay, plot, ghost, past });
  new Keys({ views, replay, sidebars: new Sidebars({ robots, watches, replay, plot }) });
  new RobotPanel({ robots, sensors, views, theme, words, past, pauses, watch: watchRobot, show: showPast });
  new DraftTerms({ draft, robots, views });
  new TopicList({ words, plot });
  const drive = new Drive({ client, robots, map, words, refresh: () => list() });
  new RobotWhy({ robots, views, drive });
  const goals = new Goals({ client, robots, map, words, zones, drive });
  new Rules({ robots, views, words, theme, clips: new Clips({ robots, views, words }) });
  new Holds({ client, viewer, robots, network, words, refresh: () => listNow() });
  new RobotHold({ client, viewer, robots, network, words, refresh: () => listNow() });
  new Simulation({ client, robots, map, pauses });
  replay.on("state", () => pauses.setRecording(!replay.view.playing));
  new Link({ client, viewer, robots, network });
  showLag(() => [mapLag, watches.lag, ...floods.lags]);
  showTroubles(network);
  showUpgrade(client, brokers[0]);
  endOnLeave({ connections, drive, watches });
  views.on("show", () => drive.release());
  new Fleet({ client: viewer, connections, network, robots, views });
  new Diagram({ network, robots, tabClient: client });

  const listNow = async () => {
    if (viewer.status.name !== "attached") return;
    try {
      const requested = performance.now();
      robots.listed(await viewer.list("robots"), requested);
      plans.refresh();
      layers.note(feed.crowded ? text.map.crowded : "");
    } catch (error) {
      if (viewer.status.name === "attached") console.warn("callboard: cannot list robots:", error.message);
    }
  };
  const list = throttled(500, listNow);
  // No event reports a new driver, a hold or a rule's state.
  const pollDriver = () => {
    const marked = robots.all.some((r) => r.rules.length > 0 || r.hold);
    if (!document.hidden && (marked || goals.running || views.current === "rules" || (views.current === "robot" && robots.selected !== null))) list();
    setTimeout(pollDriver, robots.pollPeriod);
  };
  pollDriver();
  views.on("show", (name) => { if (name === "rules" || name === "robot") list(); });
  watchNetwork(viewer, network, layers);
  robots.on("select", (name) => network.setFocus(network.guideOf(name)?.name ?? null));
  viewer.on("status", (s) => { if (s.name === "attached") list(); });
  viewer.on("status", (s) => draft.keepPast(s.name === "attached"));
  words.follow(viewer);
  words.on("change", () => watches.retryFailed());
  viewer.on("robot", (m) => { robots.told(m); list(); });
  const loadTopics = throttled(5000, () => words.reload());
  viewer.on("robot", (m) => { if (m.state === "up" && !m.device) loadTopics(); });
  for (const one of [client, viewer]) one.on("notification", (n) => words.learn(n));
  viewer.on("failure", (f) => console.warn("callboard: map connection failed:", f.message));
  client.on("status", (s) => { if (s.name === "attached") viewer.connect(); }); // the broker is there: no need to wait
  let looked = Date.now();
  setInterval(() => {
    const due = looked + listPeriod * Math.max(1, robots.size / many);
    if (document.hidden || (Date.now() < due && !robots.all.some((r) => r.state === "unknown"))) return;
    looked = Date.now();
    list();
  }, listPeriod);

  watches.restore();
  address.take();
  words.load().then(() => subscribeStarter({ words, watches }));
  expose({ client, viewer, robots, watches, notices, map, network, sensors, zones, timeline, ghost, replay, moment, recordedMatches, plot, paths, goals });
  viewer.connect();
  client.connect();
}

/** The password in the page's address, for other brokers. */
function tokenOf(address) {
  const { password } = new URL(address);
  try {
    return decodeURIComponent(password) || undefined;
  } catch {
    return password; // it has a % that stands for itself
  }
}

/** Looks at the list of brokers: often if there are several, and then at what a demo counts, too. */
async function watchNetwork(viewer, network, layers) {
  let counts = true; // there may be something at /api/roam, or at /api/adhoc
  const look = async () => {
    network.listed(await viewer.list("brokers"));
    const covers = network.brokers.some((b) => b.coverage);
    layers.offerNetwork(covers || network.tally?.carriers !== undefined);
    if (!counts || network.size < 2) return;
    if (covers || network.moving) {
      const answer = await api(covers ? "roam" : "adhoc");
      counts = answer.ok;
      if (answer.ok) network.counted(await answer.json());
    }
  };
  for (;;) {
    if (viewer.status.name === "attached" && !document.hidden) {
      try {
        await look();
      } catch (error) {
        if (viewer.status.name === "attached" && network.size > 1) console.warn("callboard: cannot list brokers:", error.message);
      }
    }
    const crowd = Math.max(1, network.size / 12); // a large network is asked less often
    await new Promise((done) => setTimeout(done, network.size > 1 ? networkPeriod * crowd : listPeriod / 5));
  }
}

/** window.callboard: what the page knows, to read, for tests and the curious. */
function expose({ client, viewer, robots, watches, notices, map, network, sensors, zones, timeline, ghost, replay, moment, recordedMatches, plot, paths, goals }) {
  const view = {
    get connection() { return client.status.name; },
    get viewing() { return viewer.status.name; },
    get known() { return client.known.map((b) => b.id); },
    get client() { return { id: client.id, session: client.session, attachment: client.attachment }; },
    get robots() {
      return robots.all.map((r) => ({ name: r.name, world: r.world, state: r.state, x: r.position?.x, y: r.position?.y, yaw: r.position?.yaw, trail: r.trail.length, scans: r.scans.size, scanTimes: [...r.scans.values()].map((s) => s.time), sonars: r.sonars.size, body: r.body, colour: r.colour, marks: r.marks, matching: r.matches.size }));
    },
    get selected() { return robots.selected; },
    get subscriptions() { return watches.all.map((w) => ({ id: w.id, condition: w.spec.condition, colour: w.colour, count: w.meter.total, rate: w.meter.rate(), unshown: w.unshown, live: w.subscription !== null })); },
    get notifications() { return { listed: notices.length, total: watches.meter.total, newest: notices.newest }; },
    get network() {
      return {
        brokers: network.brokers.map((b) => ({ id: b.id, here: b.here, error: b.error, links: b.links, robots: b.robots, covers: b.coverage !== null })),
        clients: network.clients.map((c) => ({ name: c.name, broker: c.broker, attached: c.attached, paths: network.paths(c.name) })),
        links: network.links(), moves: network.moves, tally: network.tally, focus: network.shownClient?.name ?? null,
      };
    },
    get sensors() { return [...sensors.devices.values()].map((d) => ({ name: d.name, rate: d.meter.rate(), time: d.time, fields: [...d.series.keys()] })); },
    get zones() { return { drawing: zones.drawing, drawn: zones.drawn, configured: zones.configured.map(([name]) => name) }; },
    get pairs() { return map.pairs.names; },
    get timeline() { return timeline.window; },
    get plot() { return plot.view; },
    get paths() { return paths.view; },
    get goals() { return goals.view; },
    get replay() { return replay.view; },
    get past() { return ghost.entry && { robot: ghost.entry.robot, time: ghost.entry.time, pose: ghost.entry.pose, reading: ghost.entry.notification.reading }; },
    get isMomentShown() { return replay.view !== null && moment.time === replay.time && recordedMatches.time === replay.time; },
    get map() { return { ...map.view, frames: map.frames }; },
  };
  Object.defineProperty(window, "callboard", { value: Object.freeze(view) });
}

start();
