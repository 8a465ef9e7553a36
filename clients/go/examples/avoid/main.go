// Avoid steers every robot around obstacles, in a lockstep simulation or live:
//
//	go build ./clients/go/examples/avoid
//	callboard run warehouse --duration 60 --controller ./avoid
//	CALLBOARD_URL=ws://127.0.0.1:8800/ws ./avoid
package main

import (
	"context"
	"log"
	"os"
	"os/signal"

	callboard "callboard/clients/go"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	client, err := callboard.Dial(ctx, callboard.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Subscribe(ctx, callboard.Subscription{ID: "scan", Condition: "laser.count > 0"}); err != nil {
		client.Close() // log.Fatal skips deferred calls
		log.Fatal(err)
	}
	turns := map[string]float64{} // a robot keeps its direction of turn until the path is clear
	for step, err := range client.Steps(ctx) {
		if ctx.Err() != nil { // Ctrl-C
			return
		}
		if err != nil {
			client.Close()
			log.Fatal(err)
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
}
