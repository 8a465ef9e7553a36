package main

import (
	"io"
	"strings"
	"testing"
)

// The broker that answers is neither the registry nor the robot's.
func TestStatusListsRobotsOfUnreachableBrokers(t *testing.T) {
	t.Parallel()
	s := newTransitSite(t, 3)
	s.dial(s.brokers[1])
	s.check(s.links[2].Close())
	var status string
	waitFor(s.ctx, t, "r0 is listed as away", func() bool {
		out, err := io.ReadAll(s.start("status --broker ws://" + s.brokers[1] + "/ws"))
		s.check(err)
		status = string(out)
		return strings.Contains(status, "\nrobot r0 state=away ")
	})
	for _, want := range []string{" robots=1 away=1 ", `"broker b2 is unreachable"`} {
		if !strings.Contains(status, want) {
			t.Errorf("status lacks %s:\n%s", want, status)
		}
	}
}
