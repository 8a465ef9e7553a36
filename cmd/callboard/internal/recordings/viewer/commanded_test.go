package viewer

import (
	"fmt"
	"testing"

	"callboard/bridge/recording"
	"callboard/player"
	"callboard/player/iface"
)

func TestCommandedSteps(t *testing.T) {
	velocity := func(time, forward float64) recording.SentCommand {
		h := player.Header{Addr: player.Addr{Interf: player.InterfacePosition2D}, Type: player.Command, Subtype: iface.CmdPosition2DVel}
		message, err := iface.AppendMessage(nil, h, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: forward}})
		if err != nil {
			t.Fatal(err)
		}
		return recording.SentCommand{Interface: "position2d", Time: time, Type: h.Type, Subtype: h.Subtype, Body: message[player.HeaderSize:]}
	}
	commands := []recording.SentCommand{
		velocity(1, 0.5), velocity(2, 0.5), velocity(3, 1), velocity(3, 0.3),
		{Interface: "position1d", Time: 4, Type: player.Command, Subtype: 1},
		{Interface: "planner", Time: 5, Type: player.Command, Subtype: 1},
		velocity(6, 0),
	}
	steps, err := commandedSteps(commands, commandedValues["position.vx"])
	if want := "[[1 0.5] [3 0.3] [5 NaN] [6 0]]"; err != nil || fmt.Sprint(steps) != want {
		t.Errorf("got %v, %v; want %s", steps, err, want)
	}
	commands[1].Body = commands[1].Body[:5]
	if _, err := commandedSteps(commands, commandedValues["position.vx"]); err == nil {
		t.Error("a truncated command was accepted")
	}
}
