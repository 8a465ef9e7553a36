package web_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// testPausedMatches checks that view shows the matches of a moment at which it is paused.
func testPausedMatches(t *testing.T, chromium context.Context) {
	recording, err := filepath.Abs("../../testdata/trials/two-scanners.log")
	if err != nil {
		t.Fatal(err)
	}
	url := command(t, built(t), 1, "view", recording, "--at", "31.6", "--listen", "127.0.0.1:0")[0]
	p := open(t, chromium, url)
	p.look(1440, 900, 1, false)
	p.until(`callboard.replay?.playing === false && callboard.robots[0]?.scans === 2`)

	p.condition("laser.min < 1 && laser.time > 31.5")
	p.until(`callboard.subscriptions[0]?.count === 1 && callboard.notifications.listed === 1`)

	// A reloaded page subscribes before it knows of the replay, and asks for the position in its address.
	p.until(`location.hash.includes("at=31.6") && location.hash.includes("condition=")`)
	p.run(chromedp.Reload())
	p.until(`window.callboard?.subscriptions[0]?.count === 1`)

	p.do(`location.hash = "at=32.2"`) // a seek to a stamp that both scanners have
	p.until(`callboard.subscriptions[0].count > 1`)
	p.condition("laser.time > 32.1")
	p.until(`callboard.subscriptions[1]?.count === 2`)
}

// testEachScannerIsShown checks that a scanner whose stamps lag behind those of another still reaches the map.
func testEachScannerIsShown(t *testing.T, chromium context.Context) {
	recording, err := filepath.Abs("../../testdata/trials/two-scanners.log")
	if err != nil {
		t.Fatal(err)
	}
	url := command(t, built(t), 1, "view", recording, "--paused", "--listen", "127.0.0.1:0")[0]
	p := open(t, chromium, url)
	p.look(1440, 900, 1, false)

	// The page must subscribe before the first scan, because a new subscription gets the latest scan of every device.
	p.do(`window.subscribed = false; (async () => {
		while (!subscribed) subscribed = (await fetch("/api/subscriptions").then((answer) => answer.text())).includes('"page.laser"');
	})()`)
	p.until(`subscribed && callboard.replay?.playing === false && callboard.isMomentShown && callboard.robots[0]?.scanTimes.join() === "29.6"`)

	p.click("#replay-play")
	p.until(`callboard.robots[0].scans === 2`)
}
