package rosgraph

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// refusing is a broker that holds every lease, and fails the commands that match.
type refusing struct {
	positioned
	refuses func(sender.Sender, string) bool
}

func (*refusing) Ack(context.Context, uint64, protocol.Ack) error { return nil }

func (b *refusing) Command(ctx context.Context, _ clientapi.Grant, c protocol.Command) (any, error) {
	if b.refuses(sender.From(ctx), c.Name) {
		return nil, errors.New("the device refused")
	}
	return sender.Renewal{State: sender.Held}, nil
}

type refusedDriver struct {
	driver
	to *refusing
}

func (d *refusedDriver) Command(ctx context.Context, c protocol.Command, answer clientapi.Answer) error {
	answer(d.to.Command(ctx, d.Grant(), c))
	return nil
}

func TestRefusalIsReported(t *testing.T) {
	for _, tt := range []struct {
		name, id string // of the cancel
		refuses  func(sender.Sender, string) bool
		state    messages.GoalState
		status   string
	}{
		{"nothing", "", func(sender.Sender, string) bool { return false }, messages.GoalPreempted, "<nil>"},
		{"goal", "g", func(_ sender.Sender, name string) bool { return name == "goto" }, messages.GoalAborted, "<nil>"},
		{"release", "g", func(s sender.Sender, _ string) bool { return s.Release }, messages.GoalAborted, "<nil>"},
		{"stop", "", func(s sender.Sender, _ string) bool { return s.GoalsOnly }, messages.GoalAborted, "did not stop robot r0: the device refused"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := build(known{robots: listed(t, `[{"robot":"r0","state":"up","devices":[{"interface":"position2d"}]}]`)}).Robots[0]
			broker := &refusing{positioned: positioned{messages: position(t, player.Annotation{})}, refuses: tt.refuses}
			m := &Member{Conn: &refusedDriver{to: broker}, graph: New(Config{Broker: broker})}
			outcome := make(chan Outcome, 1)
			pose := messages.Message{"pose": messages.Message{"orientation": messages.Message{"w": 1.0}}}
			if err := m.Navigate(t.Context(), r, Navigation{ID: "g", Pose: pose, Done: func(o Outcome) { outcome <- o }}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			var status error
			if err := m.cancelMoveBase(t.Context(), r, messages.Message{"id": tt.id}, func(_ any, err error) { status = err }); err != nil {
				t.Fatal(err)
			}
			o, clean := <-outcome, tt.state == messages.GoalPreempted
			if o.State != tt.state || o.Canceled != clean || strings.Contains(o.Text, "refused") == clean || !strings.Contains(fmt.Sprint(status), tt.status) {
				t.Errorf("%s refused: outcome %#v, status %v; want state %d, status %s", tt.name, o, status, tt.state, tt.status)
			}
		})
	}
}
