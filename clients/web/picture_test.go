package web_test

import (
	"context"
	"flag"
	"os"
	"testing"

	"github.com/chromedp/chromedp"
)

// pictures makes the README's pictures anew.
var pictures = flag.Bool("pictures", false, "write the README's pictures of the web UI into testdata and docs/images")

// testPictures visits the screens of the demo that the README shows.
func testPictures(t *testing.T, chromium context.Context) {
	dir := built(t)
	p := open(t, chromium, command(t, dir, 1, "demo", "--listen", "127.0.0.1:0")[0])
	p.look(1360, 800, 1, true)
	p.until(`callboard.map.plan && callboard.subscriptions.length === 1`)
	p.choose("r1")
	p.until(`document.querySelector("#sensors canvas[title]") !== null && callboard.sensors.every((d) => d.rate > 0)`)
	p.picture("../../docs/images/robot.png")
	p.look(1360, 800, 1, false)
	p.click("#tab-conditions")
	p.write("sonar.min < 1 and laser.l")
	p.until(`document.querySelectorAll("#condition-completion:not([hidden]) li").length > 0`)
	p.picture("testdata/page.png")

	p = open(t, chromium, command(t, dir, 1, "demo", "--instances", "6", "--listen", "127.0.0.1:0")[0])
	p.look(1360, 800, 1, false)
	p.says("#overview-count", "6")
	p.click("#robots-matching-first")
	p.picture("../../docs/images/instances.png")
}

// testRoamPicture visits demo --roam, which the README shows too.
func testRoamPicture(t *testing.T, chromium context.Context) {
	p := open(t, chromium, command(t, built(t), 1, "demo", "--roam", "--listen", "127.0.0.1:0")[0])
	p.look(1360, 800, 1, false)
	p.says("#network-legend", "-guide")
	p.picture("../../docs/images/roam.png")
}

// picture writes a picture for the README, if asked for.
func (p *page) picture(file string) {
	p.t.Helper()
	if !*pictures {
		return
	}
	// Trails and the timeline take time to fill. An overloaded browser draws the map late.
	p.until(`performance.now() > 50_000 && document.querySelector("#lag").hidden`)
	p.until(`callboard.notifications.total > (window.pictured ??= callboard.notifications.total) && document.querySelector("#robots .matching") !== null`)
	p.do(`delete window.pictured`)
	png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(file, png, 0o644); err != nil {
		p.t.Fatal(err)
	}
}
