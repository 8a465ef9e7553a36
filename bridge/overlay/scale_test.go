package overlay

import (
	"fmt"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

func subscribeTo(id int, robot string) *api.Subscribe {
	spec := protocol.Subscription{ID: fmt.Sprint("s", id), Condition: "laser.min < 1", Robots: []string{robot}}
	return &api.Subscribe{Conn: 1, Subscription: &api.Subscription{Subscription: spec}}
}

// meshWithClient has robot rN at broker b0N, and a client at b01.
func meshWithClient(t *testing.T, mode api.Mode) (*mesh, *session) {
	m := newMesh(t, 3, mode)
	m.populate(3, 0, 0)
	m.step("b01", &api.Hello{Conn: 1, Client: "c"})
	m.settle()
	return m, m.brokers["b01"].edge.order[0]
}

func (m *mesh) lookupsInFlight() (all []*api.ClientLookup) {
	for _, frame := range m.queue {
		for _, message := range frame.messages {
			if routed, ok := message.(*api.RoutedMessage); ok {
				if lookup, ok := routed.Body.(*api.Lookup); ok {
					all = append(all, &lookup.Clients[0])
				}
			}
		}
	}
	return all
}

// A burst is answered without waiting for a period, and finds a source that only one change needs.
func TestBurstOfSubscriptions(t *testing.T) {
	const burst = 10 * lookAhead
	for _, c := range []struct {
		name  string
		mode  api.Mode
		fault func(*api.ClientLookup)
	}{
		{"flooded", api.ModeEvery, nil},
		{"central", api.ModeOne, func(*api.ClientLookup) {}},
		{"registry without G4", api.ModeOne, func(c *api.ClientLookup) { c.From = api.Hash{} }},
		{"lost difference", api.ModeOne, func(c *api.ClientLookup) {
			if c.Wants[0].Robots[0] == "r2" {
				c.Client = "another"
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, s := meshWithClient(t, c.mode)
			for i := range burst {
				robot := "r0"
				if i == burst/2 {
					robot = "r2"
				}
				m.step("b01", subscribeTo(i, robot))
			}
			wants := 0
			for _, lookup := range m.lookupsInFlight() {
				wants += len(lookup.Wants)
				c.fault(lookup)
			}
			if wants > 2*burst {
				t.Errorf("%d subscriptions sent the registry %d wants", burst, wants)
			}
			m.settle()
			if s.pendingCount != 0 || !s.hasKeyAt("b00") || !s.hasKeyAt("b02") {
				t.Errorf("%d unanswered subscriptions and %d sources; expected 0 and 2", s.pendingCount, len(s.inboxes))
			}
		})
	}
}

func TestUnansweredLookupIsRepeatedWithoutItsSet(t *testing.T) {
	m, s := meshWithClient(t, api.ModeOne)
	for i := range repeatedSet + 1 {
		m.step("b01", subscribeTo(i, "r2"))
	}
	m.queue = nil
	m.now += api.Instant(api.Second)
	m.step("b01", &api.Tick{})
	if wants := len(m.lookupsInFlight()[0].Wants); wants != 0 {
		t.Errorf("%d wants were repeated", wants)
	}
	m.settle()
	if !s.hasKeyAt("b02") {
		t.Error("the lost lookups were not recovered")
	}
}

func TestAnswersWithoutVersionKeepASourceReachable(t *testing.T) {
	m, _ := meshWithClient(t, api.ModeOne)
	m.step("b01", subscribeTo(0, "r2"))
	m.settle()
	source := m.brokers["b01"].edge.rosters["b02"]
	alive := &api.RoutedMessage{From: "b02", To: "b01", Body: &api.Robots{}}
	receiveEachPeriod := func(messages ...api.Message) {
		for range outPeriods + 1 {
			m.now += api.Instant(api.Second)
			m.step("b01", &api.FrameReceived{Neighbour: "b02", Session: 1, Messages: messages})
		}
	}
	receiveEachPeriod(alive)
	if source.out {
		t.Error("a busy source counts as unreachable")
	}
	for range busyPeriods / outPeriods {
		receiveEachPeriod(alive)
	}
	if !source.out {
		t.Error("a stalled source is excused for ever")
	}
}
