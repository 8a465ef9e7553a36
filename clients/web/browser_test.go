package web_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/log"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// shots is where screenshots go, for people to look at.
var shots = flag.String("shots", "", "folder for screenshots of the page; none are made without it")

// patience is how long a test waits for what must happen: it only ends what
// would never come, since a busy machine may take minutes. stuck is for the
// browser's answer, which has the last word of a wait that fails.
const (
	patience = 3 * time.Minute
	stuck    = patience + time.Minute
)

// browser starts a headless Chromium with a profile of its own.
func browser(t testing.TB) context.Context {
	t.Helper()
	path := systemtest.Chromium(t)
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(path), chromedp.WSURLReadTimeout(patience), chromedp.UserDataDir(t.TempDir()), chromedp.NoFirstRun, chromedp.NoDefaultBrowserCheck, chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.Flag("disable-software-rasterizer", true),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-sync", true),
		chromedp.Flag("disable-background-timer-throttling", true), chromedp.Flag("disable-backgrounding-occluded-windows", true), chromedp.Flag("disable-renderer-backgrounding", true),
	}
	allocator, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(cancel)
	ctx, stop := chromedp.NewContext(allocator)
	t.Cleanup(stop)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("starting %s: %v", path, err)
	}
	return ctx
}

// page is the page in the browser's tab.
type page struct {
	t   testing.TB
	ctx context.Context

	mu       sync.Mutex
	problems []string // what the page's console and the browser complained of

	failedLoad struct{ status, path string } // see expectFailedLoad
}

// open opens the page of a broker and waits until it is attached.
func open(t testing.TB, browser context.Context, url string) *page {
	t.Helper()
	p := visit(t, browser, url+"/")
	p.look(1100, 640, 1, false)
	p.until(`window.callboard?.connection === "attached"`)
	return p
}

// visit opens any page. Tests share a tab, one after the other: a tab
// costs more than most tests do.
func visit(t testing.TB, browser context.Context, url string) *page {
	t.Helper()
	ctx, cancel := context.WithCancel(browser)
	t.Cleanup(cancel) // of listening, not of the tab
	p := &page{t: t, ctx: ctx}
	if err := chromedp.Listen(ctx, p.listen); err != nil {
		t.Fatal(err)
	}
	p.forgetOtherTests()
	p.run(chromedp.Navigate(url))
	t.Cleanup(func() {
		p.run(chromedp.Navigate("about:blank"))
		for _, problem := range p.complaints() {
			t.Errorf("the browser complains: %s", problem)
		}
	})
	return p
}

// forgetOtherTests empties an origin's storage when the test first loads it, because its broker
// may have got the port of an earlier test's.
func (p *page) forgetOtherTests() {
	source := fmt.Sprintf(`if (origin !== "null" && sessionStorage.getItem("test") !== %[1]q) {
		sessionStorage.clear();
		localStorage.clear();
		sessionStorage.setItem("test", %[1]q);
	}`, p.t.Name())
	added, err := chromedp.Call(p.ctx, cdppage.AddScriptToEvaluateOnNewDocument, cdppage.AddScriptToEvaluateOnNewDocumentParams{Source: source})
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		script := cdppage.RemoveScriptToEvaluateOnNewDocumentParams{Identifier: added.Identifier}
		if _, err := chromedp.Call(p.ctx, cdppage.RemoveScriptToEvaluateOnNewDocument, script); err != nil {
			p.t.Error(err)
		}
	})
}

// interruptionWarning is what the manual has the library log if a rule or another client ends the page's velocity.
var interruptionWarning = regexp.MustCompile(`^"callboard: the velocity of robot \S+ was interrupted: `)

func (p *page) listen(event any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		p.problems = append(p.problems, (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error())
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError || e.Type == runtime.ConsoleAPICalledTypeWarning {
			var parts []string
			for _, a := range e.Args {
				parts = append(parts, string(a.Value)+a.Description)
			}
			if message := strings.Join(parts, " "); !interruptionWarning.MatchString(message) {
				p.problems = append(p.problems, message)
			}
		}
	case *log.EventEntryAdded:
		// A lost connection is the tests' doing.
		if strings.HasSuffix(e.Entry.URL, "/api/why") && strings.Contains(e.Entry.Text, "net::ERR_") {
			return
		}
		if e.Entry.Level == log.EntryLevelError && !strings.Contains(e.Entry.Text, "WebSocket connection to") && !strings.HasSuffix(e.Entry.URL, "?diagnose") {
			p.problems = append(p.problems, e.Entry.Text+" "+e.Entry.URL)
		}
	}
}

// expectNoFloorPlan accepts the 404 with which a broker says that it has no plan of a world.
// The browser logs that as an error.
func (p *page) expectNoFloorPlan(world string) { p.expectFailedLoad("404", "/api/worlds/"+world) }

// expectFailedLoad accepts an HTTP status for a path, whenever the browser logs it.
func (p *page) expectFailedLoad(status, path string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failedLoad.status = status
	p.failedLoad.path = path
}

func (p *page) complaints() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.problems), func(problem string) bool {
		return p.failedLoad.path != "" && strings.Contains(problem, p.failedLoad.status) && strings.HasSuffix(problem, p.failedLoad.path)
	})
}

// run carries out actions; none may take longer than a test may.
func (p *page) run(actions ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, stuck)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		p.t.Fatalf("%v; the browser says %q", err, p.complaints())
	}
}

// until waits until a JavaScript expression is true.
func (p *page) until(expression string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, stuck)
	defer cancel()
	poll := chromedp.Poll[bool]("("+expression+") === true", chromedp.WithPollingInterval(25*time.Millisecond), chromedp.WithPollingTimeout(patience))
	_, err := chromedp.Run(ctx, poll)
	// Just after a navigation, chromedp may still address the previous page. A reload also ends a poll.
	for err != nil && (strings.Contains(err.Error(), "Cannot find context") || strings.Contains(err.Error(), "target navigated")) && ctx.Err() == nil {
		_, err = chromedp.Run(ctx, poll)
	}
	if errors.Is(err, chromedp.ErrPollingTimeout) {
		p.t.Fatalf("waited too long for: %s\nthe page: %s\nthe browser says %q", expression, p.text(), p.complaints())
	}
	if err != nil {
		p.t.Fatalf("%s: %v; the browser says %q", expression, err, p.complaints())
	}
}

// value returns the value of a JavaScript expression.
func value[T any](p *page, expression string) T {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, stuck)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		p.t.Fatalf("%s: %v; the browser says %q", expression, err, p.complaints())
	}
	return v
}

// do carries out a JavaScript statement.
func (p *page) do(statement string) {
	p.t.Helper()
	p.run(chromedp.Evaluate[chromedp.Void]("{ " + statement + " } 0"))
}

// text is what the page says.
func (p *page) text() string {
	v, err := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.body.innerText"))
	if err != nil {
		return err.Error()
	}
	return v
}

// condition writes a condition into the box and subscribes.
func (p *page) condition(text string) {
	p.t.Helper()
	p.until(`document.querySelector("#subscribe").getAttribute("aria-disabled") !== "true"`) // the one before is confirmed
	p.fill("#condition", "")
	p.run(chromedp.SendKeys(chromedp.CSS("#condition"), text))
	p.click("#subscribe")
}

// click clicks an element with the mouse. The page lives, so the element may move while the
// mouse is on its way: a click that misses has no effect, and is made again.
func (p *page) click(selector string) {
	p.t.Helper()
	for range 10 {
		p.do(fmt.Sprintf(aim, selector))
		p.run(chromedp.Click(chromedp.CSS(selector)))
		if !value[bool](p, `(window.aim?.abort(), window.aim?.missed === true)`) {
			return
		}
	}
	p.t.Fatalf("something else is where %s should be", selector)
}

const aim = `{
	window.aim = new AbortController();
	for (const type of ["pointerdown", "mousedown", "click"]) addEventListener(type, (e) => {
		if (!e.isTrusted || e.target.closest(%q)) return void (type === "click" && aim.abort());
		aim.missed = true;
		e.preventDefault();
		e.stopPropagation();
	}, { capture: true, signal: aim.signal });
}`

// choose clicks a robot in the list, once that has a row for each: rows that come
// later would move it away under the pointer.
func (p *page) choose(robot string) {
	p.t.Helper()
	p.until(`callboard.robots.length > 0 && document.querySelectorAll("#robots li").length === callboard.robots.length`)
	p.click(fmt.Sprintf(`#robots li[data-robot=%q] .robot`, robot))
	p.until(fmt.Sprintf(`callboard.selected === %q`, robot))
}

// openSlip clicks the n-th notification of the list, once all that came are in it:
// those that come later would move it away under the pointer.
func (p *page) openSlip(n int) {
	p.t.Helper()
	p.until(`callboard.notifications.total > 0 && document.querySelectorAll("#notices .slip[data-seq]").length === Math.min(250, callboard.notifications.total)`)
	p.click(fmt.Sprintf("#notices .slip:nth-child(%d) .slip-head", n))
	p.until(fmt.Sprintf(`document.querySelector("#notices .slip:nth-child(%d) .reading") !== null`, n))
}

// fill writes into a field as a person would: the page is told.
func (p *page) fill(selector, text string) {
	p.t.Helper()
	p.run(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`{ const e = document.querySelector(%q); e.value = %q; e.dispatchEvent(new Event("input", {bubbles: true})); }`, selector, text)))
}

// key presses a key that writes a character as a keyboard does: a page that takes the
// key down keeps the character out, which chromedp.KeyEvent does not allow.
func (p *page) key(text string) {
	p.t.Helper()
	key := input.DispatchKeyEventParams{Type: "keyDown", Key: text, Text: text, UnmodifiedText: text}
	if text == "\r" {
		key.Key, key.Code, key.WindowsVirtualKeyCode, key.NativeVirtualKeyCode = "Enter", "Enter", 13, 13
	}
	for _, way := range []input.DispatchKeyEventType{"keyDown", "keyUp"} {
		if key.Type = way; way == "keyUp" {
			key.Text, key.UnmodifiedText = "", ""
		}
		if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, key); err != nil {
			p.t.Fatal(err)
		}
	}
}

// shot takes a screenshot, if asked for.
func (p *page) shot(name string) {
	p.t.Helper()
	if *shots == "" {
		return
	}
	png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(*shots, name+".png"), png, 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// pointer has an event of the mouse happen on the map, at a place in the world.
// The size is the view's: the element's is a frame ahead when the timeline has just grown.
func (p *page) pointer(event string, x, y float64) {
	p.t.Helper()
	p.do(fmt.Sprintf(`{ const c = document.querySelector("#map"), v = callboard.map, box = c.getBoundingClientRect(); c.setPointerCapture = () => {};
		c.dispatchEvent(new PointerEvent(%q, { pointerId: 1, pointerType: "mouse", button: 0, bubbles: true,
			clientX: box.left + v.width / 2 + (%v - v.x) * v.scale, clientY: box.top + v.height / 2 - (%v - v.y) * v.scale })); }`, event, x, y))
}

// seen waits until the map shows a colour of the theme, nearly, within 2 px of a place in the world.
// x and y are numbers or JavaScript expressions.
func (p *page) seen(colour string, x, y any) {
	p.t.Helper()
	p.until(fmt.Sprintf(`(() => {
		const c = document.querySelector("#map"), v = callboard.map;
		const px = Math.round(v.width / 2 + (%v - v.x) * v.scale), py = Math.round(v.height / 2 - (%v - v.y) * v.scale);
		const one = document.createElement("canvas").getContext("2d"); one.fillStyle = getComputedStyle(document.documentElement).getPropertyValue("--floor"); one.fillRect(0, 0, 1, 1);
		one.fillStyle = getComputedStyle(document.documentElement).getPropertyValue("--%s"); one.fillRect(0, 0, 1, 1);
		const want = one.getImageData(0, 0, 1, 1).data, got = c.getContext("2d").getImageData(px - 2, py - 2, 5, 5).data;
		for (let i = 0; i < got.length; i += 4) if (Math.abs(got[i] - want[0]) + Math.abs(got[i + 1] - want[1]) + Math.abs(got[i + 2] - want[2]) < 90) return true;
		return false; })()`, x, y, colour))
}

// look sets the window's size and whether it is dark.
func (p *page) look(width, height int64, scale float64, dark bool) {
	p.t.Helper()
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	options := []chromedp.EmulateViewportOption{chromedp.EmulateScale(scale)}
	if width < 600 {
		options = append(options, chromedp.EmulateMobile, chromedp.EmulateTouch)
	}
	p.run(chromedp.EmulateViewport(width, height, options...))
	media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
	if _, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, media); err != nil {
		p.t.Fatal(err)
	}
	p.until(fmt.Sprintf("innerWidth === %d", width))
}
