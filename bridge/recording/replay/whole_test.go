package replay_test

import (
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/player/client"
)

// follow connects a client that confirms checkpoints and has no room until hold is closed.
func (g *rig) follow(t *testing.T, hold chan struct{}) *reader {
	r := &reader{t: t, up: make(chan struct{})}
	room := func() <-chan struct{} {
		select {
		case <-hold:
			return nil
		default:
			return hold
		}
	}
	c, err := client.New(client.Config{Address: "replay", Dial: g.pipes[0].Dial, Handler: r, Room: room})
	if err != nil {
		t.Fatal(err)
	}
	go c.Run(t.Context())
	<-r.up
	return r
}

func TestReplayEndsWhenItsFollowersHaveRead(t *testing.T) {
	bubble(t, func(t *testing.T) {
		short := source(t, "a.log", logText(t, every(6665, 0, 1, 3)...))
		g := start(t, replay.Config{Sources: []replay.Source{short}, Speed: 1, Paused: true})
		hold := make(chan struct{})
		slow := g.follow(t, hold)
		passes(time.Minute) // its requests time out meanwhile
		if err := g.replay.SetSpeed(0); err != nil {
			t.Fatal(err)
		}
		passes(time.Second)
		g.replay.Play(true)
		passes(time.Minute)
		slow.expect()
		if g.replay.Progress().Ended || !strings.Contains(g.log.String(), "waiting for clients") {
			t.Errorf("expected the replay to wait and warn; it logged %q", g.log)
		}
		close(hold)
		passes(time.Second)
		slow.expect(0, 1, 2)
		if !g.replay.Progress().Ended {
			t.Error("the replay has not ended")
		}
	})
}

func TestPausedReplayWaitsAgainAfterARestartOfItsClient(t *testing.T) {
	bubble(t, func(t *testing.T) {
		short := source(t, "a.log", logText(t, every(6665, 0, 1, 3)...))
		g := start(t, replay.Config{Sources: []replay.Source{short}, Paused: true})
		for range 2 {
			r := g.read(0, nil)
			passes(time.Minute)
			r.expect()
			r.play(1)
			passes(time.Second)
			r.expect(0, 1, 2)
			r.stop()
			passes(time.Second)
		}
	})
}

func TestUnreadRobotsAreNamedOnce(t *testing.T) {
	bubble(t, func(t *testing.T) {
		three := source(t, "a.log", logText(t, at{6665, 0}, at{6666, 1}, at{6667, 2}))
		g := start(t, replay.Config{Sources: []replay.Source{three}, Speed: 1, Loop: true})
		g.read(1, nil)
		passes(time.Minute)
		const warning = `nobody read these robots of the replay" robots="[port-6665 port-6667]"`
		if strings.Count(g.log.String(), warning) != 1 {
			t.Errorf("logged %q, expected once: %s", g.log, warning)
		}
	})
}
