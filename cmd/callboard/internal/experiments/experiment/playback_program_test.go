//go:build unix

package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// tracingController prints a line for each step: its time, the robots that notified, and the other messages.
func tracingController() {
	ws, _, err := (&websocket.Dialer{Subprotocols: []string{protocol.Subprotocol}}).Dial(os.Getenv("CALLBOARD_URL"), nil)
	must(err)
	defer ws.Close()
	send := func(text string) { must(ws.WriteMessage(websocket.TextMessage, []byte(text))) }
	const step = `{"op":"step","commands":[{"robot":"a","name":"velocity","args":[1,0,0]}]}`
	send(`{"op":"hello"}`)
	send(`{"op":"subscribe","id":"x","condition":"position.x >= 0"}`)
	send(step)
	var events []string
	for {
		var m struct {
			Op, Robot, State string
			Time             float64
			Done             bool
			Causes           []protocol.BlindCause
			Errors           []protocol.StepError
		}
		must(ws.ReadJSON(&m))
		switch m.Op {
		case protocol.OpNotify:
			events = append(events, m.Robot)
		case protocol.OpRobot:
			events = append(events, m.Robot+":"+m.State)
		case protocol.OpBlind:
			var causes []string
			for _, cause := range m.Causes {
				causes = append(causes, cause.Cause+" "+strings.Join(cause.Robots, ","))
			}
			events = append(events, fmt.Sprintf("blind%v", causes))
		case protocol.OpStepped:
			for _, refusal := range m.Errors {
				events = append(events, refusal.Message)
			}
			fmt.Println(strings.TrimSpace(fmt.Sprintf("%.1f %s", m.Time, strings.Join(events, " "))))
			if events = nil; m.Done {
				return
			}
			send(step)
		}
	}
}

// waitingController drives robot a until it is beyond 2 m, and prints the outcome.
func waitingController() {
	ctx := context.Background()
	c, err := callboard.Dial(ctx, callboard.Config{})
	must(err)
	defer c.Close()
	must(c.Velocity(ctx, "a", callboard.Velocity{Forward: 1}))
	_, err = c.WaitUntil(ctx, callboard.Wait{Condition: "position.x > 2", Robot: "a"})
	if refusal, isRefusal := errors.AsType[*callboard.Error](err); isRefusal {
		fmt.Println(refusal.Code)
		return
	}
	must(err)
	x, err := c.Read[float64](ctx, "a", "position.x")
	fmt.Println(x, err)
}

// publishingController publishes the number of each step, and prints what it is notified of.
func publishingController() {
	ctx := context.Background()
	c, err := callboard.Dial(ctx, callboard.Config{})
	must(err)
	defer c.Close()
	_, err = c.Subscribe(ctx, callboard.Subscription{ID: "n", Condition: "custom.n > 0", Select: map[string]string{"n": "custom.n"}})
	must(err)
	for step, err := range c.Steps(ctx) {
		must(err)
		for _, n := range step.Notifications {
			fmt.Println(n.Time, string(n.Subscriptions[0].Values))
		}
		if !step.Done {
			must(c.Publish(ctx, callboard.Reading{Robot: "a", Fields: map[string]any{"n": step.Number}}))
		}
	}
}

// tracingProgram is a Player program that drives position2d:1, and prints the time of each read.
func tracingProgram() {
	base := player.Addr{Interf: player.InterfacePosition2D, Index: 1}
	c := connect(ownPort(), base)
	c.request(base, iface.ReqPosition2DMotorPower, &iface.Position2DPowerConfig{State: 1})
	for {
		c.send(base, player.Command, iface.CmdPosition2DVel, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: 1}, State: 1})
		c.read()
		fmt.Printf("%.1f\n", c.time)
	}
}
