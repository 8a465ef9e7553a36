//go:build unix

package main

import (
	"os"
	"strings"
	"testing"

	"callboard/bridge/rigtest"
)

func (r *reloadRig) printsText(want string, args ...string) {
	r.Helper()
	if got := r.succeed(args...); !strings.Contains(got, want) {
		r.Errorf("%s printed\n%s\nwant %q", args, got, want)
	}
}

func TestStatusCoversRobotsOfMovedClient(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		_, brokers := newReloadRig(t).serveFleet(3)
		a := &execRig{reloadable: brokers[0], ws: brokers[0].url}
		b := &execRig{reloadable: brokers[2], ws: brokers[2].url}
		a.resume("position.x > 1000", "--robot", "r[01]")
		a.stopAfter("watching 2 robots", os.Interrupt, 0)
		b.resume("position.x > 1000", "--robot", "r[01]")
		b.out.await(1, "watching again")
		a.printsText("robots=r[01] covers=2 ", "status", "--broker", a.url)
		b.printsText("robots=r[01] covers=2 ", "status", "r1", "--broker", b.url)
		b.printsText(`"covers":2}`, "top", "--json", "--count", "1", "--broker", b.url)
		b.stopAfter("watching again", os.Interrupt, 0)
		a.printsText("robots=r[01] covers=2 ", "status", "--broker", a.url)
	})
}

func TestStatusCoversOnlyRobotsOfToken(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		tokens := r.token("admin") + r.token("user") + "robots = [\"r1\"]\n"
		b := r.serve("b", r.address(), strings.Join(r.players(), "")+tokens)
		b.client("user").subscribe("s", "*", "position.x < 1000")
		r.write("admin.token", "admin")
		r.printsText("robots=* covers=1 ", "status", "--broker", b.url, "--token-file", "admin.token")
	})
}
