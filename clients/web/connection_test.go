package web_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"
)

func testResume(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	b.step()
	b.step()
	p.until(`callboard.notifications.total === 2`)
	b.wait("acknowledgements", func() bool { return len(b.one().kept) == 0 && b.one().acked == b.one().seq })
	var session string
	b.do(func() { session = b.one().id })

	b.refuse(true)
	b.cut()
	p.until(`callboard.connection === "waiting" && document.querySelector("#connection-text").textContent.startsWith("Broker unreachable since") && document.body.classList.contains("detached")`)
	p.shot("gone")
	b.step() // matches while the page is away
	b.step()
	b.refuse(false)
	p.until(`callboard.connection === "attached" && !document.body.classList.contains("detached")`)
	b.attached()
	b.do(func() {
		s := b.one()
		if s.id != session || s.hello.Session != session || s.attachment != 2 || *s.hello.Attachment != 2 || s.hello.Num[source] == 0 || len(s.hello.Subscriptions) != 1 {
			t.Errorf("hello %+v in session %s (attachment %d), want a resume of %s as attachment 2 with its subscription", s.hello, s.id, s.attachment, session)
		}
	})
	b.step()
	p.until(`callboard.notifications.total === 5`)
	p.until(`document.querySelectorAll("#notices .slip:not(.event)").length === 5`)
	got := value[[]string](p, `[...document.querySelectorAll("#notices .slip:not(.event) time")].map((s) => s.textContent)`)
	if diff := cmp.Diff([]string{"100.50 s", "100.40 s", "100.30 s", "100.20 s", "100.10 s"}, got); diff != "" {
		t.Errorf("each once, in order (-want +got):\n%s", diff)
	}
	b.wait("acknowledgements", func() bool { return b.one().acked == b.one().seq })
	if n := value[int](p, `document.querySelectorAll("#notices .gap").length`); n != 0 {
		t.Errorf("%d faults or gaps in the list, want none", n)
	}
}

func testReload(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	b.step()
	p.until(`callboard.notifications.total === 1`)
	b.wait("acknowledgements", func() bool { return b.one().acked == b.one().seq })
	var before session
	b.do(func() { before = *b.one() })
	b.refuse(true)
	p.run(chromedp.Reload())
	b.step() // while the page is away
	b.refuse(false)
	p.until(`window.callboard?.connection === "attached"`)
	b.attached()
	p.until(`callboard.subscriptions.length === 1 && callboard.subscriptions[0].live && callboard.notifications.total === 1`)
	b.do(func() {
		if s := b.one(); len(b.sessions) != 2 || s.id != before.id || s.attachment <= before.attachment {
			t.Errorf("%d clients with the map's; session %s, attachment %d after the reload; want the same client and session %s, above %d", len(b.sessions), s.id, s.attachment, before.id, before.attachment)
		}
	})
	p.until(`document.querySelector("#subscriptions .condition").textContent === "laser.min < 1"`)
}

// testClientLock checks that a tab keeps its client ID however slowly the lock is granted, and that a duplicate does not.
func testClientLock(t *testing.T, chromium context.Context) {
	p := open(t, chromium, newBroker(t).server.URL)
	const storedClient = `import("/page/identity.js").then(async ({openStore}) => {
		sessionStorage.setItem("callboard.session", JSON.stringify({client: "earlier"}));
		const {timeout} = AbortSignal;
		AbortSignal.timeout = () => AbortSignal.abort();
		const store = await openStore();
		AbortSignal.timeout = timeout;
		return store.load()?.client ?? ""; })`
	if got := value[string](p, storedClient); got != "earlier" {
		t.Errorf("with a free lock, the client is %q, want the stored one", got)
	}
	if got := value[string](p, storedClient); got != "" {
		t.Errorf("with a taken lock, the client is %q, want none", got)
	}
}

func testOldBroker(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.do(func() { b.isOld = true })
	b.cut()
	p.until(`document.querySelector("#connection-text").textContent.includes("of an earlier release")`)
	p.until(`document.querySelector("#map-empty-text").textContent.includes("Upgrade the broker")`)
	b.do(func() { b.isOld = false })
	p.until(`callboard.connection === "attached"`)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.problems = slices.DeleteFunc(p.problems, func(problem string) bool { return strings.Contains(problem, "upgrade the broker") })
}

func testSilent(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	b.heartbeat = 0.5
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.do(func() { b.silent = true })
	p.until(`callboard.client.attachment === 2 && callboard.connection === "attached"`)
}

func testTakenOver(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.do(func() {
		s := b.one()
		s.takeover(nil)
		s.conn, s.attachment = nil, s.attachment+1
	})
	p.until(`callboard.connection === "taken-over" && document.querySelector("#connection-action").textContent === "Use this window"`)
	p.click("#connection-action")
	p.until(`callboard.connection === "attached" && callboard.client.attachment === 3`)
	// Another has taken over while the connection was lost: that is told, too, and the next number is above its.
	b.do(func() { b.one().attachment = 9 })
	b.cut()
	p.until(`callboard.connection === "taken-over"`)
	p.click("#connection-action")
	p.until(`callboard.connection === "attached" && callboard.client.attachment === 10`)
}
