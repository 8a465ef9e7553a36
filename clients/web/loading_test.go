package web_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"callboard/subscribe/protocol"
)

// loadingPage is the web UI on a link that holds back scripts. Until they arrive there is no
// DOMContentLoaded, which chromedp's selectors wait for, so its methods use none.
type loadingPage struct {
	*page
	finish func(status int) // answers the requests that are held back
}

// openLoading opens the web UI and returns once it is drawn. Scripts that match the pattern are held back.
// The address has a token, which changes the URLs by which the browser identifies modules.
func openLoading(t *testing.T, chromium context.Context, b *broker, pattern string) loadingPage {
	t.Helper()
	requested := make(chan struct{})
	noteRequest := sync.OnceFunc(func() { close(requested) })
	finished := make(chan struct{})
	var status int
	link := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, _, hasToken := r.BasicAuth(); !hasToken {
			w.Header().Set("WWW-Authenticate", `Basic realm="callboard"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if isHeldBack, _ := path.Match(pattern, r.URL.Path); isHeldBack {
			noteRequest()
			select {
			case <-finished:
			case <-r.Context().Done():
				return
			}
			if status != http.StatusOK {
				w.WriteHeader(status)
				return
			}
		}
		b.server.Config.Handler.ServeHTTP(w, r)
	}))
	t.Cleanup(link.Close)
	p := loadingPage{page: visit(t, chromium, "about:blank")}
	p.finish = func(answer int) {
		status = answer
		close(finished)
	}
	p.look(1100, 640, 1, false)
	p.do(fmt.Sprintf("location.href = %q", strings.Replace(link.URL, "://", "://me:token@", 1)))
	select {
	case <-requested:
	case <-time.After(patience):
		t.Fatalf("the browser requested no script that matches %s", pattern)
	}
	p.await(`document.readyState === "interactive" && performance.getEntriesByType("paint").length > 0`)
	return p
}

// await waits until a JavaScript expression is true.
func (p loadingPage) await(expression string) {
	p.t.Helper()
	value[bool](p.page, fmt.Sprintf(`(async () => { while (!(%s)) await new Promise(requestAnimationFrame); return true; })()`, expression))
}

// press clicks the middle of an element with the mouse.
func (p loadingPage) press(selector string) {
	p.t.Helper()
	at := value[[]float64](p.page, fmt.Sprintf(`((box) => [box.x + box.width / 2, box.y + box.height / 2])(document.querySelector(%q).getBoundingClientRect())`, selector))
	p.run(chromedp.MouseClickXY(at[0], at[1]))
}

// openBeforeApp opens the web UI without its main script, and waits until Hold all is enabled.
func openBeforeApp(t *testing.T, chromium context.Context) (*broker, loadingPage) {
	t.Helper()
	b := newBroker(t, three()...)
	b.do(func() {
		b.result = protocol.PatternResult{Robots: []protocol.RobotResult{}, Unreachable: []string{"b7"}}
	})
	p := openLoading(t, chromium, b, "/page/app.js")
	p.await(`!document.querySelector("#hold-all").disabled`)
	return b, p
}

// wantHoldAlls lets the web UI load and connect, and checks how often it has sent Hold all.
func (p loadingPage) wantHoldAlls(b *broker, want int) {
	p.t.Helper()
	p.finish(http.StatusOK)
	p.await(`window.callboard?.connection === "attached" && callboard.viewing === "attached" && callboard.robots.length === 3`)
	p.await(`!/sent/.test(document.querySelector("#masthead").innerText)`) // nothing is waiting or in flight
	b.do(func() {
		hasOther := slices.ContainsFunc(b.commands, func(c protocol.Command) bool { return c.Robot != "*" || c.Name != "hold" || c.Label != "hold-all" })
		if hasOther || len(b.commands) != want {
			p.t.Errorf("the broker got %+v, want Hold all %d times", b.commands, want)
		}
	})
}

// wantHeader checks that the header shows a string.
func (p loadingPage) wantHeader(want string) {
	p.t.Helper()
	if !value[bool](p.page, fmt.Sprintf(`document.querySelector("#masthead").innerText.includes(%q)`, want)) {
		p.t.Errorf("the header does not say %q", want)
	}
}

// testHoldWhileLoading uses Hold all before the scripts have arrived.
func testHoldWhileLoading(t *testing.T, chromium context.Context) {
	t.Run("click", func(t *testing.T) {
		b, p := openBeforeApp(t, chromium)
		p.press("#hold-all")
		p.wantHeader("robots may be moving")
		p.wantHoldAlls(b, 1)
		p.wantHeader("did not reach b7")
	})
	t.Run("keyboard", func(t *testing.T) {
		b, p := openBeforeApp(t, chromium)
		p.do(`document.querySelector("#hold-all").focus()`)
		p.key("\r")
		p.wantHoldAlls(b, 1)
	})
	t.Run("cancel", func(t *testing.T) {
		b, p := openBeforeApp(t, chromium)
		p.press("#hold-all")
		p.press("#early-hold-cancel")
		p.wantHoldAlls(b, 0)
	})
	t.Run("an error after loading", func(t *testing.T) {
		b, p := openBeforeApp(t, chromium)
		p.wantHoldAlls(b, 0)
		p.do(`dispatchEvent(new ErrorEvent("error"))`)
		if value[bool](p.page, `document.querySelector("#hold-all").disabled`) {
			t.Fatal("a script error has disabled Hold all")
		}
		p.press("#hold-all")
		b.wait("a hold", func() bool { return len(b.commands) == 1 })
	})
	t.Run("a script fails to load", func(t *testing.T) {
		_, p := openBeforeApp(t, chromium)
		p.press("#hold-all")
		p.finish(http.StatusBadGateway)
		p.await(`document.readyState === "complete"`)
		p.wantHeader("No hold was sent")
		if !value[bool](p.page, `document.querySelector("#hold-all").disabled`) {
			t.Error("Hold all is enabled, but cannot work")
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.problems = nil // the browser logs the failed request
	})
	t.Run("no script has arrived", func(t *testing.T) {
		b := newBroker(t, three()...)
		p := openLoading(t, chromium, b, "/page/*.js")
		const usable = `[...document.querySelectorAll("#hold-all, #masthead .hold-row button, #holds button, #robot-holding button, #drive button, #goal button, #simulation button")]
			.filter((button) => button.checkVisibility() && !button.disabled).map((button) => button.id).join()`
		if got := value[string](p.page, usable); got != "" {
			t.Errorf("buttons can be clicked without effect: %s", got)
		}
		p.wantHoldAlls(b, 0)
	})
}
