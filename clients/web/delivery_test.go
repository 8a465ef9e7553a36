package web_test

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"

	"callboard/clients/web"
	"callboard/sim/simtest"
)

// TestDelivery tests how the web UI and its help reach a browser.
func TestDelivery(t *testing.T) {
	chromium := browser(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"size":           testVisitSize,
		"upgrade":        testUpgradeUnderOpenTab,
		"help on phones": testHelpOnPhone,
		"replaced token": testReplacedToken,
		"wrong token":    testWrongToken,
	} {
		t.Run(name, func(t *testing.T) { test(t, chromium) })
	}
}

// downloads counts the HTTP responses that pass a proxy.
type downloads struct {
	mu    sync.Mutex
	files []string // without the API, and the icon, which a browser fetches when it likes
	bytes int      // with headers, as compressed
}

func (d *downloads) count(response *http.Response) error {
	if response.StatusCode == http.StatusSwitchingProtocols {
		return nil
	}
	wire, err := httputil.DumpResponse(response, true)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bytes += len(wire)
	if path := response.Request.URL.Path; !strings.HasPrefix(path, "/api/") && path != "/icon.svg" {
		d.files = append(d.files, path)
	}
	return err
}

// take returns the counts, and resets them.
func (d *downloads) take() (files []string, bytes int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	files = slices.Sorted(slices.Values(d.files))
	bytes = d.bytes
	d.files = nil
	d.bytes = 0
	return files, bytes
}

// newUnmarkedProxy adds no X-Forwarded-For, which a broker without tokens would refuse.
func newUnmarkedProxy(target *url.URL) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host
	}}
}

// testVisitSize visits the binary's demo twice, under a path prefix.
func testVisitSize(t *testing.T, chromium context.Context) {
	demo, err := url.Parse(command(t, built(t), 1, "demo", "--listen", "127.0.0.1:0", "--player-port", "0")[0])
	if err != nil {
		t.Fatal(err)
	}
	var counted downloads
	proxy := newUnmarkedProxy(demo)
	proxy.ModifyResponse = counted.count
	link := httptest.NewServer(http.StripPrefix("/robots", proxy))
	t.Cleanup(link.Close)
	p := visit(t, chromium, "about:blank")
	p.look(1100, 640, 1, false)
	for _, limit := range []int{250_000, 20_000} {
		p.run(chromedp.Navigate(link.URL + "/robots/"))
		p.until(`Boolean(window.callboard?.map.plan) && callboard.robots[0]?.x !== undefined && callboard.subscriptions.length === 1`)
		files, bytes := counted.take()
		t.Logf("%d files, %d bytes", len(files), bytes)
		// index.html names the others, and a browser fetches six at once: two round trips.
		if diff := cmp.Diff([]string{"/", "/all.css", "/page/app.js", "/page/earlyhold.js"}, files); diff != "" {
			t.Errorf("requests (-want +got):\n%s", diff)
		}
		if bytes > limit {
			t.Errorf("the visit took %d bytes, want at most %d", bytes, limit)
		}
		p.run(chromedp.Navigate("about:blank"))
	}
}

func testUpgradeUnderOpenTab(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	index, err := fs.ReadFile(web.FS(), "index.html")
	if err != nil {
		t.Fatal(err)
	}
	var isUpgraded atomic.Bool
	link := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" && isUpgraded.Load() {
			fmt.Fprint(w, strings.Replace(string(index), `name="digest" content="`, `name="digest" content="new`, 1))
			return
		}
		b.server.Config.Handler.ServeHTTP(w, r)
	}))
	t.Cleanup(link.Close)
	p := open(t, chromium, link.URL)
	b.attached()
	reconnect := func() { b.do(func() { b.lose(b.one()) }) }

	isUpgraded.Store(true)
	reconnect()
	p.says("#upgraded", "Reload this tab")

	isUpgraded.Store(false)
	reconnect()
	p.until(`document.querySelector("#upgraded").hidden`)

	isUpgraded.Store(true)
	reconnect()
	p.says("#upgraded", "Reload this tab")
	ctx, cancel := context.WithTimeout(p.ctx, stuck)
	defer cancel()
	if _, err := chromedp.RunResponse(ctx, chromedp.Click(chromedp.CSS("#upgraded-reload"))); err != nil {
		t.Fatal(err)
	}
	p.until(`document.querySelector("meta[name=digest]")?.content.startsWith("new") && document.querySelector("#upgraded")?.hidden`)
}

func testHelpOnPhone(t *testing.T, chromium context.Context) {
	p := open(t, chromium, newBroker(t, three()...).server.URL)
	p.look(320, 640, 1, false)
	const fits = `((e, box = e.getBoundingClientRect()) => e.checkVisibility() && box.left >= 0 && box.right <= 320 && box.top >= 0 && box.bottom <= 640)(document.querySelector(%q))`
	for _, button := range []string{"#hold-all", "#keys-open"} {
		if !value[bool](p, fmt.Sprintf(fits, button)) {
			t.Fatalf("%s is not on the screen", button)
		}
	}
	p.shot("phone header")
	p.click("#keys-open")
	p.until(`document.querySelector("#keys").open`)
	if !value[bool](p, fmt.Sprintf(fits, "#manual")) {
		t.Error("Help opens with its link to the manual off the screen")
	}
	p.shot("phone help")
	p.run(chromedp.Navigate(value[string](p, `document.querySelector("#manual").href`)))
	p.says("h1", "Callboard manual")
}

// testReplacedToken restarts a broker with another token under an open tab.
func testReplacedToken(t *testing.T, chromium context.Context) {
	file := configure(t, simtest.Wander(t, 1, "r0")[0], "old-secret")
	broker := start(t, file)
	p := open(t, chromium, strings.Replace(broker.URL, "://", "://me:old-secret@", 1))
	p.run(chromedp.Navigate("about:blank"), chromedp.Navigate(broker.URL)) // as after the dialog: only the browser knows the token
	p.until(`Boolean(window.callboard?.map.plan)`)
	broker.Kill()
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "page.token"), []byte("new-secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	start(t, file)
	p.says("#connection-text", "sign in again")
	p.look(320, 640, 1, false)
	p.shot("replaced token")
}

// testWrongToken enters a wrong token in the browser's dialog, and cancels the dialog when it returns.
func testWrongToken(t *testing.T, chromium context.Context) {
	address := startWith(t, labToken)
	p := visit(t, chromium, "about:blank")
	var dialogs atomic.Int32
	var replies sync.WaitGroup // a listener must not block
	answerDialog := func(event any) {
		switch e := event.(type) {
		case *fetch.EventRequestPaused:
			replies.Go(func() {
				_, _ = chromedp.Call(p.ctx, fetch.ContinueRequest, fetch.ContinueRequestParams{RequestID: e.RequestID})
			})
		case *fetch.EventAuthRequired:
			answer := &fetch.AuthChallengeResponse{Response: fetch.AuthChallengeResponseResponseCancelAuth}
			if dialogs.Add(1) == 1 {
				answer = &fetch.AuthChallengeResponse{Response: fetch.AuthChallengeResponseResponseProvideCredentials, Username: "me", Password: "typo"}
			}
			replies.Go(func() {
				_, _ = chromedp.Call(p.ctx, fetch.ContinueWithAuth, fetch.ContinueWithAuthParams{RequestID: e.RequestID, AuthChallengeResponse: answer})
			})
		}
	}
	if err := chromedp.Listen(p.ctx, answerDialog); err != nil {
		t.Fatal(err)
	}
	onlyPage := []*fetch.RequestPattern{{URLPattern: address + "/"}}
	if _, err := chromedp.Call(p.ctx, fetch.Enable, fetch.EnableParams{Patterns: onlyPage, HandleAuthRequests: new(true)}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := chromedp.Call(p.ctx, fetch.Disable, cdp.Empty{}); err != nil {
			t.Error(err)
		}
		replies.Wait()
		p.expectComplaints("status of 401")
	})
	p.expectFailedLoad("401", "/favicon.ico") // the browser may ask for it after the last check
	p.run(chromedp.Navigate(address))
	p.says("body", "wrong.\n\nReload this page, and enter a token of this broker as the password.")
	if dialogs.Load() < 2 {
		t.Error("the browser did not ask again after the wrong token")
	}
}
