package ledger

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/joined"
)

type stopList []Stop

func (l *stopList) Owed() []Stop { return slices.Clone(*l) }

func (l *stopList) Record(_ context.Context, _ string, stops []Stop, isOwed bool) error {
	*l = slices.DeleteFunc(*l, func(s Stop) bool { return slices.Contains(stops, s) })
	if isOwed {
		*l = append(*l, stops...)
	}
	return nil
}

func TestStopOfABorrowedDeviceWaitsForItsPort(t *testing.T) {
	avoider := joined.Borrowed{Address: "h:6666", Device: joined.Device{Interf: player.InterfacePosition2D}, Alias: 1}
	for name, stop := range map[string]Stop{
		"from before the merge": {Robot: "port-6666", Address: "h:6666", Device: "position2d:0"},
		"under its alias":       {Robot: "a", Address: "h:6665", Device: "position2d:1"},
		"of the whole robot":    {Robot: "a", Address: "h:6665"},
	} {
		stored := stopList{stop, {Robot: "a", Address: "h:6665", Device: "position2d:0"}}
		l := New(Config{Stops: &stored, Logger: slog.New(slog.DiscardHandler)})
		robot := Robot{Server: &Server{
			Address: "h:6665", Borrowed: []joined.Borrowed{avoider},
			Layout: layout.New([]layout.Robot{{Name: "a", Patterns: []string{"position2d:0", "position2d:1"}}}),
		}}
		l.SetServers([]*Server{robot.Server}, nil, true)
		if !l.Inherit(robot).OwesStop {
			t.Errorf("%s: the robot inherits no stop", name)
		}
		l.SetMissing(robot, []player.Addr{avoider.AtHome().Addr()})
		if err := l.ClearStops(t.Context(), robot); err != nil || !slices.Equal(stored, stopList{stop}) {
			t.Errorf("%s: without the port, the store keeps %v (%v)", name, stored, err)
		}
		if !l.SetMissing(robot, nil) {
			t.Errorf("%s: no stop is due when the port returns", name)
		}
		if err := l.ClearStops(t.Context(), robot); err != nil || len(stored) > 0 {
			t.Errorf("%s: after the stop, the store keeps %v (%v)", name, stored, err)
		}
	}
}
