package web_test

import (
	"context"
	"testing"
)

// testWarnings checks a real broker's corrections and warnings, in the composer
// and on the subscription's card.
func testWarnings(t *testing.T, chromium context.Context) {
	const warning = `document.querySelector("#condition-warning").textContent`
	p := open(t, chromium, crowd(t, 2).URL)
	p.until(`callboard.robots.filter((r) => r.x !== undefined).length === 2`)
	p.write("position.yaw > 90")
	p.until(warning + `.includes("deg(90)")`)
	p.click("#subscribe")
	p.until(`document.querySelector(".card .problem.warning")?.textContent.includes("deg(90)") === true && ` + warning + ` === ""`)
	p.write("time - laser.time > 2")
	p.until(warning + `.includes("prev.laser.time")`)
	p.shot("warning")
	p.write("laser.min < 0,8m AND position.yaw > 30deg")
	p.until(`document.querySelector("#condition-error").textContent.includes("laser.min < 0.8 and position.yaw > deg(30)") && ` + warning + ` === ""`)
	p.until(`document.querySelector(".completion:not([hidden]) li") === null`)
	p.shot("correction")
}
