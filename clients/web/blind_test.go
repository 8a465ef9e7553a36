package web_test

import (
	"context"
	"testing"
)

// testBlind checks that a card names the robots that lack an input, with a real broker.
func testBlind(t *testing.T, chromium context.Context) {
	const blind = `document.querySelector(".card .blind:not([hidden])")`
	p := open(t, chromium, crowd(t, 8).URL)
	p.until(`callboard.robots.filter((r) => r.x !== undefined).length === 8`)
	p.write("bumper.any || position.stall")
	p.click("#subscribe")
	p.until(blind + `?.textContent === "Blind for r0, r1, r2, r3, r4, r5 and 2 more: no bumper"`)
	p.shot("blind")
	p.look(390, 844, 1, true)
	p.do(blind + `.scrollIntoView({block: "center"})`)
	p.shot("blind-phone")
	p.click(`.card button[title="Change"]`)
	p.write("position.stall")
	p.click("#subscribe")
	p.until(`document.querySelector(".card .condition").textContent === "position.stall" && ` + blind + ` === null`)
}
