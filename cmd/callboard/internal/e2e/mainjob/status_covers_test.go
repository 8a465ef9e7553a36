//go:build unix

package mainjob

import (
	"os"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestStatusCoversRobotsOfMovedClient(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		_, brokers := commandtest.NewReloadRig(t).ServeFleet(3)
		a := &execRig{Reloadable: brokers[0], ws: brokers[0].URL}
		b := &execRig{Reloadable: brokers[2], ws: brokers[2].URL}
		a.resume("position.x > 1000", "--robot", "r[01]")
		a.stopAfter("watching 2 robots", os.Interrupt, 0)
		b.resume("position.x > 1000", "--robot", "r[01]")
		b.out.Await(1, "watching again")
		a.PrintsText("robots=r[01] covers=2 ", "status", "--broker", a.URL)
		b.PrintsText("robots=r[01] covers=2 ", "status", "r1", "--broker", b.URL)
		b.PrintsText(`"covers":2}`, "top", "--json", "--count", "1", "--broker", b.URL)
		b.stopAfter("watching again", os.Interrupt, 0)
		a.PrintsText("robots=r[01] covers=2 ", "status", "--broker", a.URL)
	})
}

func TestStatusCoversOnlyRobotsOfToken(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		tokens := r.Token("admin") + r.Token("user") + "robots = [\"r1\"]\n"
		b := r.Serve("b", r.Address(), strings.Join(r.Players(), "")+tokens)
		b.Client("user").Subscribe("s", "*", "position.x < 1000")
		r.WriteFile("admin.token", "admin")
		r.PrintsText("robots=* covers=1 ", "status", "--broker", b.URL, "--token-file", "admin.token")
	})
}
