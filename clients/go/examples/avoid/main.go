// Avoid steers every robot of a simulation around obstacles, in lockstep:
//
//	go build ./clients/go/examples/avoid
//	callboard run warehouse --duration 60 --controller ./avoid
package main

import (
	"context"
	"log"

	callboard "callboard/clients/go"
)

func main() {
	ctx := context.Background()
	client, err := callboard.Dial(ctx, callboard.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Subscribe(ctx, callboard.Subscription{ID: "scan", Condition: "laser.count > 0"}); err != nil {
		log.Fatal(err)
	}
	turning := map[string]bool{} // a robot keeps its direction of turn until the path is clear
	for step, err := range client.Steps(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		for _, n := range step.Notifications {
			scan, ok := n.Laser()
			if !ok {
				continue
			}
			blocked := scan.Front <= 0.8
			switch {
			case !blocked:
				step.Velocity(n.Robot, 0.5, 0, 0)
			case turning[n.Robot]:
			case scan.Left > scan.Right:
				step.Velocity(n.Robot, 0, 0, 1)
			default:
				step.Velocity(n.Robot, 0, 0, -1)
			}
			turning[n.Robot] = blocked
		}
	}
}
