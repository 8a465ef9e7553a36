package hosting

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/clock"
	"callboard/bridge/config"
	"callboard/bridge/internal/published"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// site stands in for a broker without neighbours, and for its one client.
type site struct {
	Network // its other methods must not be called
	service *Service
	robots  *robots.Robots

	mu       sync.Mutex
	keys     map[string]uint64
	writes   int // apart from receipts
	hasEnded bool
}

func (s *site) Commit(c Change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Key != "" && published.ParseReceipt(c.Key, 0) == nil {
		s.writes++
	}
	s.keys[c.Key] = c.Value
	if c.Value == 0 {
		delete(s.keys, c.Key)
	}
}

func (s *site) FindSessions(_ context.Context, sessions []string, found func(string, Client)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasEnded && slices.Contains(sessions, "session") {
		found("session", s)
	}
	return nil
}

func (*site) AwaitStored(context.Context) error             { return nil }
func (*site) AwaitRoom(context.Context)                     {}
func (*site) AwaitInstalled(context.Context)                {}
func (*site) IsLinked() bool                                { return false }
func (*site) Reachable(context.Context) []overlay.BrokerID  { return nil }
func (*site) Contest(string) *overlay.RobotRefused          { return nil }
func (*site) LearnWorlds(context.Context)                   {}
func (*site) Send(any)                                      {}
func (*site) Probe()                                        {}
func (*site) Lag() (time.Duration, bool)                    { return 0, true }
func (*site) Matched(string, *subscribe.Matched, time.Time) {}
func (*site) Robot(robots.Event)                            {}
func (*site) Failed(subscribe.Failure)                      {}

func start(t *testing.T, reportsEvents bool, keys map[string]uint64) *site {
	t.Helper()
	s := &site{keys: keys}
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	door := config.Robot{Devices: map[string]config.Device{"custom:0": {Timing: config.Timing{Events: &reportsEvents}}}}
	s.robots, err = robots.New(robots.Config{Matcher: matcher, Sink: s, Settings: func(string) config.Robot { return door }})
	if err != nil {
		t.Fatal(err)
	}
	s.service = New(Config{Broker: s, Network: s, ID: "b", Heartbeat: time.Second, SessionTime: time.Minute, Clock: clock.New()})
	s.service.stored = maps.Clone(keys)
	s.service.Resume(s.robots)
	started := make(chan struct{})
	close(started)
	go s.service.Run(t.Context(), started)
	if err := s.service.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// publish returns the stored keys, and the number of writes.
func (s *site) publish(t *testing.T, count int) (map[string]uint64, int) {
	t.Helper()
	feed := NewFeed("session", s)
	for i := range count {
		m := &protocol.Publish{ID: fmt.Sprint(i), Robot: "door", Interface: "custom", Reading: fmt.Appendf(nil, `{"angle":%d}`, i)}
		reading, err := published.Parse(m)
		if err != nil {
			t.Fatal(err)
		}
		s.service.Publish(t.Context(), feed, "", m, reading)
		time.Sleep(200 * time.Millisecond)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.keys), s.writes
}

func TestRestartRestoresOnlyEvents(t *testing.T) {
	for reportsEvents, wantReadings := range map[bool]uint64{true: 1, false: 0} {
		synctest.Test(t, func(t *testing.T) {
			keys, writes := start(t, reportsEvents, map[string]uint64{}).publish(t, 50)
			if !reportsEvents && writes != 2 {
				t.Errorf("a stream caused %d writes, want those of its robot and its publisher", writes)
			}
			next := start(t, reportsEvents, keys)
			time.Sleep(2 * time.Second)
			if door := next.robots.List()[0]; door.State != protocol.RobotUp || door.Readings != wantReadings {
				t.Errorf("events = %v: the door is %s with %d readings, want up with %d", reportsEvents, door.State, door.Readings, wantReadings)
			}
		})
	}
}

func TestMemberStaysUntilForget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, true, map[string]uint64{})
		s.publish(t, 1)
		s.mu.Lock()
		s.hasEnded = true
		s.mu.Unlock()
		time.Sleep(2 * time.Minute)
		if all := s.robots.List(); len(all) != 1 || all[0].State != protocol.RobotAway {
			t.Fatalf("got %+v, want a door that is away", all)
		}
		dropped, _ := s.service.Forget("door")
		if keys, _ := s.publish(t, 0); !dropped.Robot || len(keys) > 0 || s.service.Memory() != 0 {
			t.Errorf("forget gave %+v, and left %v and %d bytes", dropped, keys, s.service.Memory())
		}
	})
}
