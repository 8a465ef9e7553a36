package robots_test

import (
	"strings"
	"testing"

	"callboard/bridge/robots"
	"callboard/bridge/robots/backlog"
	"callboard/internal/testing/rig"
	"callboard/subscribe"
)

// The session gets no turn until its event is taken, while the rest of the process runs.
func TestUnreadReadingsAreReported(t *testing.T) {
	r := rig.Of(t) // with real sockets
	matcher, err := subscribe.New(subscribe.Config{})
	r.Must(err)
	log := r.NewLog("broker")
	blocking := &sink{events: make(chan robots.Event)}
	servers := []robots.Server{{Address: r.Player(&rig.Robot{}).Address, Robot: "r0"}}
	all, err := robots.New(robots.Config{Servers: servers, Matcher: matcher, Sink: blocking, Logger: log.Logger()})
	r.Must(err)
	hasWaitedForTurn := robots.UseUpTurn(all)
	stop := r.Go(all.Run)
	isBehind := r.Eventually(func() bool { return backlog.StatusOf(all) != nil && backlog.StatusOf(all).Seconds >= 2 })
	go func() {
		for range blocking.events {
		}
	}()
	defer close(blocking.events)
	defer stop()
	if !isBehind || !strings.Contains(log.String(), "the broker is behind") {
		t.Fatalf("status %+v, and log: %s", backlog.StatusOf(all), log)
	}
	r.Until("it has caught up", func() bool { return strings.Contains(log.String(), "the broker has caught up") })
	if got := backlog.StatusOf(all); got.Seconds != 0 || got.Worst < 2 {
		t.Errorf("%+v, expected a past wait of 2 s or more", got)
	}
	stop()
	if !hasWaitedForTurn() {
		t.Error("the late session worked off its backlog without waiting for a turn")
	}
}
