package web_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func (b *broker) serveWhy(w http.ResponseWriter, r *http.Request) {
	var scripted http.HandlerFunc
	b.do(func() { scripted = b.why })
	if scripted != nil {
		scripted(w, r)
		return
	}
	fmt.Fprint(w, `{"summary": "<b>It</b> stands.", "reasons": [{"message": "stands"}, {"message": "it is held", "remedy": "Release it."}], "terms": [{"text": "x < 1", "value": null, "detail": "no x"}]}`)
}

// testWhy diagnoses a limited robot and a draft at a real broker.
func testWhy(t *testing.T, chromium context.Context) {
	dir := built(t)
	configuration := "[beacon]\nannounce = false\n[[rule]]\nname = 'near'\nrobots = ['r1']\nwhen = 'laser.min < 99'\nlimit = { forward = 0 }\n"
	for _, line := range command(t, dir, 3, "sim", "cave", "--listen", "127.0.0.1:0") {
		address, robot, _ := strings.Cut(strings.TrimPrefix(line, "player://"), " ")
		configuration += fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", address, robot)
	}
	if err := os.WriteFile(filepath.Join(dir, "callboard.toml"), []byte(configuration), 0o600); err != nil {
		t.Fatal(err)
	}
	p := open(t, chromium, command(t, dir, 1, "serve", "--config", "callboard.toml", "--listen", "127.0.0.1:0", "--data", "data")[0])
	p.look(1440, 900, 1, false)
	p.fill("#opt-robots", "?[2-9]")
	p.fill("#condition", "laser.min < 99 && position.speed > 5 || power.percent < 9")
	p.says("#terms-title", "Terms for r2")
	p.until(`[...document.querySelectorAll("#terms li")].map((li) => li.dataset.value).join() === "true,false,unknown"`)
	p.says("#terms li", "ranger:")
	p.shot("why-terms")
	p.accessible("terms")

	p.choose("r1")
	p.says("#robot-why", "r1 is not moving")
	p.do(`document.querySelector("#drive-pad").dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowUp"}))`)
	p.says("#robot-why", `rule "near" limits forward to 0 m/s`)
	p.shot("why-robot")
	p.do(`document.querySelector("#drive-pad").dispatchEvent(new KeyboardEvent("keyup", {key: "ArrowUp"}))`)
	p.click("#tab-conditions")
	p.says("#terms-title", "Terms for r1, which the option Robots excludes")
	p.fill("#condition", "laser.min <")
	if !value[bool](p, `document.querySelector("#terms").hidden`) {
		t.Error("the terms of the previous draft are still shown")
	}

	// The timeline is wide, and painted almost from end to end.
	p.click("#tab-rules")
	p.until(`((c) => c?.clientWidth > 600 && [0.05, 0.99].every((x) => c.getContext("2d").getImageData(x * c.width, 0, 1, c.height).data.some(Boolean)))(document.querySelector(".state-row canvas"))`)
	p.shot("why-timeline")
}

// testWhyFails checks that no sentence outlasts its robot or a failure.
func testWhyFails(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	p.do(`const send = fetch; window.asked = 0; window.fetch = (url, options) => { asked += String(url).endsWith("/why"); return send(url, options); }`)
	p.click("#tab-robot")
	p.until(`callboard.robots.length === 3 && asked === 0`)
	p.choose("r0")
	p.says("#robot-why", "<b>It</b> stands.Also, it is held.")

	const hide = `(() => { const before = asked; Object.defineProperty(document, "hidden", {value: %v, configurable: true});
		document.dispatchEvent(new Event("visibilitychange")); return asked - before + document.querySelector("#robot-why").textContent; })()`
	if got := value[string](p, fmt.Sprintf(hide, true)); got != "0" {
		t.Errorf("requests and sentence of a hidden tab: %q, want none", got)
	}
	p.do(fmt.Sprintf(hide, false))
	p.says("#robot-why", "stands")

	answered := make(chan struct{})
	b.do(func() {
		b.why = func(w http.ResponseWriter, _ *http.Request) {
			select {
			case <-answered:
			case <-b.stop:
			}
			http.Error(w, `{"message": "the token does not allow subscriptions"}`, http.StatusForbidden)
		}
	})
	p.choose("r1")
	if got := value[string](p, `document.querySelector("#robot-why").textContent`); strings.Contains(got, "stands") {
		t.Errorf("r1 has the sentence of r0: %q", got)
	}
	close(answered)
	p.says("#robot-why", "refused to explain: the token does not allow subscriptions")
	b.do(func() { b.why = nil })
	p.says("#robot-why", "stands")
	b.do(func() { b.why = func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) } })
	p.until(`/did not answer\.$/.test(document.querySelector("#robot-why").textContent)`)

	p.mu.Lock()
	defer p.mu.Unlock()
	p.problems = slices.DeleteFunc(p.problems, func(problem string) bool {
		return strings.Contains(problem, "status of 403")
	})
}

// testWhyFollowsDriving disables the regular requests, so that only driving can renew the explanation.
func testWhyFollowsDriving(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	var answers atomic.Int32
	b.do(func() {
		b.why = func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"summary": "%d"}`, answers.Add(1)) }
	})
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.step()
	p.do(`const wait = setTimeout; window.setTimeout = (run, delay) => (delay === 1000 && /poll/.test(run) ? 0 : wait(run, delay))`)
	p.choose("r0")
	const shown = `Number(document.querySelector("#robot-why-summary").textContent)`
	p.until(shown + ` === 1`)
	p.keyEvent("keyDown", "ArrowLeft")
	p.until(shown + ` === 10`) // at once, and 8 times while the robot gains speed
	p.keyEvent("keyUp", "ArrowLeft")
	p.until(shown + ` > 10`)
}
