package web_test

import (
	"context"
	"fmt"
	"testing"
)

func testModules(t *testing.T, chromium context.Context) {
	b := newBroker(t)
	p := open(t, chromium, b.server.URL)
	p.until(`document.querySelector("#map-empty-text").textContent === "No robots yet"`)
	for _, c := range []struct{ what, expression, want string }{
		{"offset of the first character", `import("/page/condition.js").then((m) => m.offsetOf("abc", {line: 1, column: 1}))`, "0"},
		{"offset in a second line", `import("/page/condition.js").then((m) => m.offsetOf("a\nbc", {line: 2, column: 2}))`, "3"},
		{"offset after an astral character", `import("/page/condition.js").then((m) => m.offsetOf("\u{1F916}x", {line: 1, column: 2}))`, "2"},
		{"offset beyond the end", `import("/page/condition.js").then((m) => m.offsetOf("abc", {line: 9, column: 9}))`, "3"},
		{"the end of a string", `import("/page/condition.js").then((m) => m.wordEnd('robot == "r 1" or x', 9))`, "14"},
		{"a colour fits its text", `import("/page/condition.js").then((m) => { const e = document.createElement("p"); e.append(...m.coloured('sector(laser, -30, 2.5e3) < "a\\"b" && prev.x')); return e.textContent; })`, `sector(laser, -30, 2.5e3) < "a\"b" && prev.x`},
		{"zooming keeps the place", `import("/page/camera.js").then(({Camera: C}) => { const c = new C(); c.resize(800, 600); c.zoom(2.5, 100, 50); const [x, y] = c.toWorld(100, 50); return [x.toFixed(6), y.toFixed(6)].join(); })`, "-7.500000,6.250000"},
		{"a turn across the back", `import("/page/robots.js").then(({Robot: R}) => { const r = new R("r"); r.moved({x: 0, y: 0, yaw: 3.1}, 1, 0); r.moved({x: 0, y: 0, yaw: -3.1}, 1.2, 200); return r.poseAt(1.1).yaw.toFixed(3); })`, "3.142"},
		{"no pose outside the kept ones", `import("/page/robots.js").then(({Robot: R}) => { const r = new R("r"); for (let i = 0; i < 100; i++) r.moved({x: i / 10, y: 0, yaw: 0}, i / 10, 0); return [1, 9, 15].map((time) => r.poseAt(time)?.x ?? "none").join(); })`, "none,9,none"},
		{"a frame that began before the reading", `import("/page/robots.js").then(({Robot: R}) => { const r = new R("r"); r.moved({x: 0, y: 0, yaw: 0}, 1, 1000); r.moved({x: 1, y: 0, yaw: 0}, 1.1, 1020); return r.pose(900).x; })`, "0"},
		{"a recorded robot does not glide", `import("/page/robots.js").then(({Robots}) => { const all = new Robots(); all.followRecording(); const r = all.know("r");
			r.moved({x: 0, y: 0, yaw: 0}, 1, 0); r.moved({x: 1, y: 0, yaw: 0}, 1.5, 100); const drawn = r.pose(110).x; r.moved({x: 3, y: 0, yaw: 0}, 9, 200); return [drawn, r.trail.length].join(); })`, "1,1"},
		{"a rate", `import("/page/watches.js").then(({Meter: M}) => { const m = new M(); for (let t = 10000; t < 20000; t += 100) m.add(t); return [m.total, m.rate(20000), m.history(20000).at(-2)].join(); })`, "100,10,10"},
		{"where a scanner of one element sits", `import("/page/robots.js").then(({Robot: R}) => { const r = new R("r"); r.equipped([{interface: "ranger", index: 1, mount: [1, 0.5, 0, 0, 0, Math.PI / 2 + 0.25], geometry: {pose: [1, 0, 0, 0, 0, Math.PI / 2], size: [0, 0, 0], elements: [[0.5, 0, 0, 0, 0, 0.25]]}}]);
			const s = r.scannerAt("ranger:1", {x: 10, y: 20, yaw: Math.PI}), o = r.scannerAt("ranger:0", {x: 1, y: 2, yaw: 3}); return [s.x, s.y, s.yaw, o.x, o.y, o.yaw].map((v) => v.toFixed(2)).join(); })`, "9.00,19.50,4.96,1.00,2.00,3.00"},
		{"a robot stands at the pose of its base", `import("/page/robots.js").then(({Robots}) => { const all = new Robots(); all.listed([{robot: "r", base: "position2d:1"}]); const r = all.get("r");
			r.moved({x: 0, y: 0, yaw: 0, pose: null}, 1, 0); const pending = r.placed; r.moved({x: 0, y: 0, yaw: 0, pose: {x: 3, y: 4, yaw: 1, source: "origin"}}, 2, 0); const {x, y, yaw} = r.position; r.put(5, 6, 0);
			return [r.standsOn("position2d:0"), r.standsOn("position2d:1"), pending, x, y, yaw, r.poseSource, r.position.x].join(); })`, "false,true,false,3,4,1,origin,5"},
		{"a robot is stale while its pose is unknown", `Promise.all([import("/page/robots.js"), import("/page/text.js")]).then(([{Robot}, {text}]) => { const r = new Robot("r");
			return [undefined, null, undefined].map((pose, time) => { r.moved({x: 1, y: 2, yaw: 0, pose}, time, 0); return r.isStale + " " + text.map.name(r); }).join(); })`, "false r,true r · pose unknown,false r"},
		{"an upside-down scanner's left is the robot's right", `Promise.all(["mount", "polar", "paint"].map((m) => import("/page/" + m + ".js"))).then(([{Mount, compose}, {polar}, {paintScan}]) => {
			const mount = Mount.of({mount: [0, 0, 0, Math.PI, 0, 0]}), reading = {ranges: [2], angle_min: Math.PI / 2, max_range: 8}, c = document.createElement("canvas").getContext("2d"); let hit;
			c.fillRect = (x, y) => { hit = c.getTransform().transformPoint({x, y}); }; paintScan(c, {apply() {}, scale: 1e6}, {}, 1, {reading}, compose({x: 0, y: 0, yaw: 0}, mount));
			return [Math.round(hit.y), polar(reading, mount).querySelector(".hits").getAttribute("d").split(" ")[0]].join(); })`, "-2,M90.0"},
		{"a compass does not take the base's turns", `Promise.all([import("/page/feed.js"), import("/page/robots.js")]).then(([{Feed}, {Robots}]) => Promise.all([[0, 1], [0]].map((indexes) => new Promise((done) => {
			const robots = new Robots(); robots.listed([{robot: "r", base: "position2d:0", devices: indexes.map((index) => ({interface: "position2d", index}))}]);
			new Feed({client: {subscribe: (s) => done(s.condition)}, robots, layers: {on() {}, shows: () => false}, inView: () => []}); })))).then(String)`, "pose.time >= 0,position.time >= 0"},
		{"a robot's scanners are in different subscriptions", `Promise.all([import("/page/feed.js"), import("/page/robots.js")]).then(([{Feed}, {Robots}]) => {
			const laser = (index) => ({interface: "laser", index}), robots = new Robots(), asked = [];
			robots.listed([[0, 1], [2, 3], [1, 2], [0, 2], [0]].map((indexes, i) => ({robot: "r" + i, devices: indexes.map(laser)})));
			new Feed({client: {subscribe: (s) => asked.push(s)}, robots, layers: {on() {}, shows: () => true}, inView: () => []});
			return new Promise((done) => setTimeout(done)).then(() => asked.filter((s) => s.devices).map((s) => s.robots + "/" + s.devices).join(" ")); })`,
			"r0,r3,r1/laser:0,laser:3 r0,r2/laser:1 r1,r2,r3/laser:2"},
		{"a ranger that a laser may mirror is no second scanner", `Promise.all([import("/page/feed.js"), import("/page/robots.js")]).then(([{Feed}, {Robots}]) => {
			const devices = (distinct) => [{interface: "laser", index: 0}, {interface: "ranger", index: 0, geometry: {elements: [[0, 0, 0, 0, 0, 0]]}, annotation: {distinct}}], robots = new Robots(), asked = [];
			robots.listed([{robot: "mirrored", devices: devices(undefined)}, {robot: "two", devices: devices(true)}]);
			new Feed({client: {subscribe: (s) => asked.push(s)}, robots, layers: {on() {}, shows: () => true}, inView: () => []});
			return new Promise((done) => setTimeout(done)).then(() => asked.filter((s) => s.devices).map((s) => s.robots + "/" + s.devices).join(" ")); })`,
			"two/laser:0 two/ranger:0"},
		{"geometry that says nothing", `import("/page/mount.js").then(({Mount}) => ({of: (geometry) => Mount.of({mount: geometry?.pose, geometry})})).then((M) => [M.of(undefined), M.of({}), M.of({pose: [0, null, 0, 0, 0, 0]}), M.of({pose: [0, 0, 0, 0, 0, 0], size: [1e9, 1, 1]}).sized, M.of({pose: [0, 0, 0, 0, 0, 0]}).sized, M.of({pose: [0, 0, 0, 0, 0, 0], size: [0.4, 0.3, 0]}).sized].join())`, ",,,false,false,true"},
		{"an anonymous client has no store", `import("/callboard.js").then(({Client: C}) => { try { new C({brokers: ["ws://x/"], anonymous: true, store: {}}); return "made"; } catch (e) { return e.name; } })`, "TypeError"},
		{"a time before the first trial is no countdown", `import("/page/text.js").then(({text}) => [0, 2].map((trial) => text.replay.inTrial(3.6, trial, 3)).join("; "))`, "3.600 s, before trial 1 of 3; 3.600 s in trial 2 of 3"},
		{"a URL with a password", `import("/page/identity.js").then(({besidePage: u}) => u("http://me:secret@b.example/"))`, "ws://b.example/ws"},
		{"a name that looks like a pattern", `import("/page/identity.js").then(({besidePage: u}) => u("https://b.example/x/?a#b"))`, "wss://b.example/x/ws"},
	} {
		if got := value[any](p, c.expression); fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", c.what, got, c.want)
		}
	}
}
