// Avoid steers every robot around obstacles, in a lockstep simulation or live:
//
//	go build ./clients/go/examples/avoid
//	callboard run warehouse --duration 60 --controller ./avoid
//	CALLBOARD_URL=ws://127.0.0.1:8800/ws ./avoid
package main

import (
	"context"

	callboard "callboard/clients/go"
)

func main() { callboard.Main(callboard.Config{}, avoid) }

func avoid(ctx context.Context, client *callboard.Client) error {
	if _, err := client.Subscribe(ctx, callboard.Subscription{ID: "scan", Condition: "laser.count > 0"}); err != nil {
		return err
	}
	turns := map[string]float64{} // a robot keeps its direction of turn until the path is clear
	for step, err := range client.Steps(ctx) {
		if err != nil {
			return err
		}
		for _, n := range step.Notifications {
			scan, ok := n.Laser()
			if !ok {
				continue
			}
			forward := 0.0
			switch {
			case scan.Front > 0.8:
				forward, turns[n.Robot] = 0.5, 0
			case turns[n.Robot] != 0:
			case scan.Left > scan.Right:
				turns[n.Robot] = 1
			default:
				turns[n.Robot] = -1
			}
			step.Velocity(n.Robot, forward, 0, turns[n.Robot])
		}
	}
	return nil
}
