package web_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/worlds"
)

const (
	isTurning  = "abs(position.vyaw) > 0.1"
	isStanding = "abs(position.vyaw) + position.speed == 0"
)

// TestSafeDriving drives a simulated robot through a real broker, and judges by its readings.
func TestSafeDriving(t *testing.T) {
	chromium := browser(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"space beats the joystick": testSpaceBeatsJoystick,
		"space on the pad":         testSpaceOnPad,
		"tab on the pad":           testTabOnPad,
		"a refused key":            testRefusedKey,
		"a hidden world":           testHiddenWorld,
		"motors off":               testMotorsOff,
		"a refusal":                testRefusal,
	} {
		t.Run(name, func(t *testing.T) { test(t, chromium) })
	}
}

// openDrive opens the panel of r0 in a laptop's window.
func openDrive(t *testing.T, chromium context.Context, configuration string) *page {
	t.Helper()
	p := open(t, chromium, start(t, configuration).URL)
	p.look(1280, 720, 1, false)
	p.until(`callboard.robots.length > 0 && callboard.robots.every((r) => r.x !== undefined)`)
	p.choose("r0")
	p.says("#robot-hold-state", "Not held")
	return p
}

// mouse sends a mouse event to an element, at a share of its width from its left edge.
func (p *page) mouse(kind input.DispatchMouseEventType, selector string, share float64, clicks int64) {
	p.t.Helper()
	at := value[[2]float64](p, fmt.Sprintf(`((e) => {
		e.scrollIntoView({block: "nearest"});
		const box = e.getBoundingClientRect();
		return [box.left + box.width * %v, box.top + box.height / 2]; })(document.querySelector(%q))`, share, selector))
	event := input.DispatchMouseEventParams{Type: kind, X: at[0], Y: at[1], Button: "left", ClickCount: clicks}
	if _, err := chromedp.Call(p.ctx, input.DispatchMouseEvent, event); err != nil {
		p.t.Fatal(err)
	}
}

// staysStopped checks that r0 stands during its next 15 readings, in which a held control would send seven velocities.
func (p *page) staysStopped(when string) {
	p.t.Helper()
	speeds := value[[]float64](p, `new Promise((done) => {
		const ws = new WebSocket("ws://" + location.host + "/ws", "callboard.v1"), speeds = [];
		ws.onopen = () => ['{"op":"hello"}', '{"op":"subscribe","id":"a","condition":"position.speed >= 0","robots":["r0"]}'].forEach((m) => ws.send(m));
		ws.onmessage = ({ data }) => {
			const { op, reading } = JSON.parse(data);
			if (op === "notify" && speeds.push(reading.speed + Math.abs(reading.vyaw)) === 15) { ws.close(); done(speeds); }
		};
	})`)
	for _, speed := range speeds {
		if speed != 0 {
			p.t.Fatalf("%s, r0 moves at %v", when, speeds)
		}
	}
}

func testSpaceBeatsJoystick(t *testing.T, chromium context.Context) {
	p := openDrive(t, chromium, standingRobot(t))
	p.mouse("mousePressed", "#drive-stick", 0.1, 1)
	p.untilRobot(isTurning)
	p.key(" ")
	p.untilRobot(isStanding)
	p.mouse("mouseMoved", "#drive-stick", 0.05, 0)
	p.staysStopped("after Space and a twitch of the held joystick")
	p.mouse("mouseReleased", "#drive-stick", 0.05, 1)

	p.mouse("mousePressed", "#drive-stick", 0.1, 1)
	p.untilRobot(isTurning)
	p.mouse("mouseReleased", "#drive-stick", 0.1, 1)
	p.untilRobot(isStanding)
}

func testSpaceOnPad(t *testing.T, chromium context.Context) {
	p := openDrive(t, chromium, standingRobot(t))
	p.run(chromedp.Focus(chromedp.CSS("#drive-left")))
	p.keyEvent("keyDown", " ")
	p.staysStopped("with Space held on a button of the pad")
	p.keyEvent("keyUp", " ")
	p.keyEvent("keyDown", "Enter")
	p.untilRobot(isTurning)
	p.keyEvent("keyUp", "Enter")
	p.untilRobot(isStanding)
}

// The keyup goes to the button that has the focus by then.
func testTabOnPad(t *testing.T, chromium context.Context) {
	p := openDrive(t, chromium, standingRobot(t))
	p.run(chromedp.Focus(chromedp.CSS("#drive-left")))
	p.keyEvent("keyDown", "Enter")
	p.untilRobot(isTurning)
	p.run(chromedp.Focus(chromedp.CSS("#drive-right")))
	p.keyEvent("keyUp", "Enter")
	if value[bool](p, `document.querySelector("#drive .held") !== null`) {
		t.Fatal("a button still drives, with no key down")
	}
	p.untilRobot(isStanding)
}

func testRefusedKey(t *testing.T, chromium context.Context) {
	p := openDrive(t, chromium, standingRobot(t))
	p.click("#robot-hold")
	p.says("#robot-hold-state", "Held by you")
	p.keyEvent("keyDown", "ArrowUp")
	p.says("#drive-answer", "held")
	p.do(`document.querySelector("#robot-release").click()`)
	p.says("#robot-hold-state", "Not held")
	p.keyEvent("keyDown", "ArrowLeft")
	p.untilRobot(isTurning)
	p.keyEvent("keyUp", "ArrowLeft")
	if value[bool](p, `document.querySelector("#drive .held") !== null`) {
		t.Fatal("the refused key drives without a new press")
	}
	p.untilRobot(isStanding)
}

func testHiddenWorld(t *testing.T, chromium context.Context) {
	text := "[broker]\nid = \"lab\"\nlisten = \"127.0.0.1:0\"\ndata = \"data\"\nheartbeat = 5\n[beacon]\nannounce = false\n"
	for robot, world := range map[string]string{"r0": "cave", "r1": "patrol"} {
		address := simtest.Serve(t, worlds.Open, world+".world", simdriver.Config{Speed: 1}, "r0")[0]
		text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\nmodel = \"r0\"\nworld = %q\n", address, robot, world)
	}
	file := filepath.Join(t.TempDir(), "callboard.toml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p := openDrive(t, chromium, file)
	show := func(world string) {
		p.do(fmt.Sprintf(`const list = document.querySelector("#world-select"); list.value = %q; list.dispatchEvent(new Event("change"))`, world))
		p.until(fmt.Sprintf(`callboard.map.world === %q`, world))
	}
	p.until(`document.querySelector("#world-select").length === 2`)
	p.keyEvent("keyDown", "ArrowLeft")
	p.untilRobot(isTurning)
	show("patrol")
	if value[bool](p, `document.querySelector("#drive .held") !== null`) {
		t.Fatal("the key still drives after the map has left the robot's world")
	}
	p.untilRobot(isStanding)
	p.keyEvent("keyUp", "ArrowLeft")

	p.keyEvent("keyDown", "ArrowLeft")
	p.mouse("mousePressed", "#drive-stick", 0.1, 1)
	p.staysStopped("while the map shows another world")
	p.says("#drive-answer", "The map shows another world")
	p.mouse("mouseReleased", "#drive-stick", 0.1, 1)
	p.keyEvent("keyUp", "ArrowLeft")

	show("cave")
	p.until(`document.querySelector("#drive-answer").textContent === ""`)
	p.keyEvent("keyDown", "ArrowLeft")
	p.untilRobot(isTurning)
	p.keyEvent("keyUp", "ArrowLeft")
}

func testMotorsOff(t *testing.T, chromium context.Context) {
	p := openDrive(t, chromium, standingRobot(t))
	p.do(`window.program = new WebSocket("ws://" + location.host + "/ws", "callboard.v1");
		program.onopen = () => ['{"op":"hello"}', '{"op":"command","id":"a","robot":"r0","name":"velocity","args":[0,0,0.5,600],"ttl":600}'].forEach((m) => program.send(m))`)
	p.untilRobot(isTurning)
	p.click("#motors-off")
	p.until(`document.querySelector("#drive-answer").textContent !== ""`)
	const want = "Stopped, but the simulator ignores motor power. Press Hold to keep the robot stopped."
	if got := value[string](p, `document.querySelector("#drive-answer").textContent`); got != want {
		t.Fatalf("the answer is %q, want %q", got, want)
	}
	p.untilRobot(isStanding)
}

func testRefusal(t *testing.T, chromium context.Context) {
	const padTop = `document.querySelector("#drive-pad").getBoundingClientRect().top`
	p := openDrive(t, chromium, standingRobot(t))
	p.click("#robot-hold")
	p.says("#robot-hold-state", "Held by you")
	p.mouse("mouseMoved", "#drive-stick", 0.1, 0)
	top := value[float64](p, padTop)
	p.mouse("mousePressed", "#drive-stick", 0.1, 1)
	p.says("#drive-answer", "held")
	p.shot("refusal")
	if !value[bool](p, `((e) => { const box = e.getBoundingClientRect();
		return box.bottom <= innerHeight && e.scrollHeight <= e.clientHeight && Math.abs(box.bottom - `+padTop+`) < 20; })(document.querySelector("#drive-answer"))`) {
		t.Error("the refusal is not wholly visible beside the pad")
	}
	if now := value[float64](p, padTop); now != top {
		t.Errorf("the refusal moved the pad from %v to %v", top, now)
	}
	p.mouse("mouseReleased", "#drive-stick", 0.1, 1)
	p.staysStopped("while it is held")
	if got := value[string](p, `document.querySelector("#drive-answer").textContent`); got == "stopped" {
		t.Fatal("letting go replaced the refusal")
	}

	// A control that was refused needs a new press after the hold has ended.
	p.do(`document.querySelector("#drive-answer").textContent = ""`)
	p.mouse("mousePressed", "#drive-stick", 0.1, 1)
	p.says("#drive-answer", "held")
	p.do(`document.querySelector("#robot-release").click()`)
	p.until(`document.querySelector("#drive-answer").textContent === ""`)
	p.mouse("mouseMoved", "#drive-stick", 0.05, 0)
	p.staysStopped("after a release, with the refused joystick still held")
	p.mouse("mouseReleased", "#drive-stick", 0.05, 1)
}
