package rules

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

func TestPlaceIsConstantUntilForgotten(t *testing.T) {
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	matcher.ShareValues([]condition.Argument{
		{Text: "pose.x < 1", Type: condition.BoolArgument, Freshness: `{"limits":true}`},
		{Text: "pose.x < 2", Type: condition.BoolArgument}, // of a subscription
	})
	arrival := 1000.0
	changes := 0
	session := matcher.NewSession(subscribe.SessionConfig{
		Robot: "r0", Live: true, Report: func(proximity.Report) {}, Arrival: func() float64 { return arrival },
		Places: &subscribe.PlacesConfig{Issue: func(float64) int64 { return 7 }, Changed: func() { changes++ }},
	})
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	session.Inputs().Server = input.RealServer
	session.Up([]*player.Device{base})
	for i := range 100 {
		stamp := float64(i+1) / 10
		arrival = 1000 + stamp + 0.02*float64(i%3)
		session.Arrive(player.Reading{Device: base, Subtype: iface.DataPosition2DState, Time: stamp, Payload: &iface.Position2DData{}})
		if i == 0 {
			changes = 0
		}
	}
	session.Down()
	if all := session.Places().All(); changes != 0 || len(all) != 1 || all[0].Ticket != 7 {
		t.Errorf("after %d changes, the places are %+v", changes, all)
	}
	removed := condition.Argument{Text: "pose.x < 3", Type: condition.BoolArgument}
	session.Places().Restore([]subscribe.Place{{Argument: removed.ID(), Ticket: 3}, {Argument: 1, Ticket: 4}})
	subscribe.ForgetUnusedArguments(session, []condition.Argument{removed})
	if all := session.Places().All(); len(all) != 2 || all[0].Ticket != 7 || all[1].Ticket != 4 {
		t.Errorf("without the place of a removed rule, the places are %+v", all)
	}
	changes = 0
	session.ForgetPlaces()
	if all := session.Places().All(); changes == 0 || len(all) != 0 {
		t.Errorf("after %d changes, a forgotten robot has %+v", changes, all)
	}
}
