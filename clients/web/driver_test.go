package web_test

import (
	"context"
	"testing"
)

// testDriver checks that the panel names the driver, and that Stop overrides a held key.
func testDriver(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 2).URL)
	p.until(`callboard.robots.length === 2 && callboard.robots[0].x !== undefined`)
	p.choose("r0")
	const driver = `document.querySelector("#drive-driver").textContent`
	p.until(driver + ` === "No program is driving r0 through a broker." && !document.querySelector("#drive-stop").disabled`)
	p.do(`document.querySelector("#drive-pad").dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowLeft"}))`)
	p.until(`/^Driven by .+: velocity until .*\d:\d\d/.test(` + driver + `)`)
	p.shot("driver")
	p.click("#drive-stop")
	p.until(driver + ` === "No program is driving r0 through a broker." && !document.querySelector("#drive .held")`)
}
