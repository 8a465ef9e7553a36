package rosgraph

import (
	"context"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// positioned is a broker that answers a subscription with one reading.
type positioned struct {
	commanded
	messages []byte
	out      clientapi.Outbox
}

func (p *positioned) Connect(out clientapi.Outbox, _ string) uint64                      { p.out = out; return 1 }
func (p *positioned) Disconnect(uint64, clientapi.Ending)                                { p.out = nil }
func (*positioned) Hello(context.Context, uint64, protocol.Hello, clientapi.Grant) error { return nil }
func (p *positioned) Subscribe(context.Context, uint64, protocol.Subscribe) error {
	if p.messages != nil {
		p.out.NotifySoon(protocol.Notify{Messages: p.messages}, time.Time{})
	}
	return nil
}

// position returns the messages of a reading at x = 1 in odometry.
func position(t *testing.T, a player.Annotation) (messages []byte) {
	t.Helper()
	h := player.Header{Addr: player.Addr{Interf: player.InterfacePosition2D}, Type: player.Data, Subtype: iface.DataPosition2DState}
	if a != (player.Annotation{}) {
		messages = iface.AppendAnnotation(nil, h, a)
	}
	messages, err := iface.AppendMessage(messages, h, &iface.Position2DData{Pos: iface.Pose2D{Px: 1}})
	if err != nil {
		t.Fatal(err)
	}
	return messages
}

func TestGoalsAreTransformed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const base, planner, localizer = `{"interface":"position2d"}`, `,{"interface":"planner"}`, `,{"interface":"localize"}`
		from := func(s player.PoseSource) []byte {
			return position(t, player.Annotation{Source: s, Correction: player.Transform{X: 3, Y: 4}})
		}
		for _, tt := range []struct {
			messages             []byte
			devices, frame, want string
		}{
			{from(player.SourceWorld), base, "map", "goto [-2 -2 0]"},
			{from(player.SourceLocalize), base + localizer, "map", "goto [-2 -2 0]"},
			{from(player.SourceWorld), base + localizer, "map", "its localizer has not reported"},
			{from(player.SourceWorld), base + planner, "r0/odom", "goal [4 6 0]"},
			{position(t, player.Annotation{Source: player.SourceSimulation, Pending: true}), base, "map", "(simulation) has not answered"},
			{nil, base, "map", "no position within 1.5s"},
			{from(player.SourceWorld), base + `,{"interface":"position2d","index":1,"annotation":{"base":true}}`, "map", "goto [-2 -2 0]"},
			{nil, base, "r0/odom", "goto [1 2 0]"},
			{nil, base + planner, "map", "goal [1 2 0]"},
			{nil, `{"interface":"position3d"},{"interface":"position2d","index":1}`, "map", "takes no goals"},
		} {
			goal := `{"header":{"frame_id":"` + tt.frame + `"},"pose":{"position":{"x":1,"y":2},"orientation":{"w":1}}}`
			if got := publishedAt(t, tt.messages, tt.devices, "/r0/goal_pose", goal); !strings.Contains(got, tt.want) {
				t.Errorf("%s in %s: got %s, want %s", tt.devices, tt.frame, got, tt.want)
			}
		}
	})
}

func TestFrames(t *testing.T) {
	m := &Member{graph: New(Config{})}
	m.graph.snapshot.Store(build(known{robots: listed(t, `[{"robot":"r0","state":"up","devices":[{"interface":"position2d"},{"interface":"position2d","index":1},
		{"interface":"ranger","geometry":{"pose":[0.25,0,0,0,0,0],"elements":[[0.5,0,0,0,0,1]]}}]}]`)}))
	all := []messages.Transform{
		{Parent: "map", Child: "odom", Pose: player.Pose{X: 3, Y: 4, Yaw: math.Pi / 2}},
		{Parent: "odom", Child: "base_footprint", Pose: player.Pose{X: 1}},
		{Parent: "base_footprint", Child: "base_link"},
		{Parent: "base_link", Child: "base_laser_link", Pose: player.Pose{X: 0.75, Yaw: 1}},
	}
	for name, tt := range map[string]struct {
		index      int
		annotation player.Annotation
		want       []messages.Transform
	}{
		"corrected": {0, player.Annotation{Correction: player.Transform{X: 3, Y: 4, Yaw: math.Pi / 2}}, all},
		"pending":   {0, player.Annotation{Pending: true}, all[1:]},
		"compass":   {1, player.Annotation{}, nil},
	} {
		m.Begin(&protocol.Notify{Robot: "r0", Interface: "position2d", Index: tt.index, Messages: position(t, tt.annotation)})
		if diff := cmp.Diff(tt.want, m.Places()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
