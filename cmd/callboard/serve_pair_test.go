//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"syscall"
	"testing"

	"callboard/bridge"
)

// A service manager takes any other status for a failure.
func TestActiveSideExitsCleanlyAfterHandover(t *testing.T) {
	t.Parallel()
	const standby = "[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.2\n"
	r := newReloadRig(t)
	player := r.players()[0]
	listen := []string{r.address(), r.address()}
	inner := []string{r.address(), r.address()}
	var sides []*reloadable
	for i, name := range []string{"A", "B"} {
		sides = append(sides, r.serve("p", listen[i], player+fmt.Sprintf(standby, name, inner[i], inner[1-i], listen[1-i])))
	}
	var active *reloadable
	until(t, "a side is active and in sync", func() bool {
		for _, side := range sides {
			if now := side.standing(); now.Active && now.InStep {
				active = side
			}
		}
		return active != nil
	})
	active.await(1, "robot up")

	r.must(active.process.Process.Signal(syscall.SIGTERM))
	r.must(active.process.Wait())
	other := sides[1-slices.Index(sides, active)]
	until(t, "the other side is active", func() bool { return other.standing().Active })
}

func (b *reloadable) standing() (now bridge.Standing) {
	answer, err := http.Get(b.url + "/api/standby")
	b.must(err)
	defer answer.Body.Close()
	b.must(json.NewDecoder(answer.Body).Decode(&now))
	return now
}
