// Follow has a robot follow another one, whichever brokers read them. It continues at
// another broker when its own is lost.
//
//	go run ./clients/go/examples/follow r0 r1 ws://127.0.0.1:8800/ws ws://127.0.0.1:8900/ws
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"os"
	"time"

	callboard "callboard/clients/go"
)

const distance = 1.0 // m, to stay behind the leader

var pose = map[string]string{"x": "position.x", "y": "position.y", "yaw": "position.yaw"}

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: follow LEADER FOLLOWER BROKER…")
	}
	callboard.Main(callboard.Config{Brokers: os.Args[3:], Handle: printBroker}, follow)
}

func printBroker(event callboard.Event) {
	if attached, ok := event.(*callboard.Attached); ok {
		fmt.Printf("attached to %s\n", attached.Broker)
	}
}

func follow(ctx context.Context, client *callboard.Client) error {
	leader, follower := os.Args[1], os.Args[2]
	var printedAt time.Time
	// A watch of the follower would end when a lost connection interrupts its velocity.
	moves := callboard.Wait{Condition: "position.time >= 0", Robot: leader, MinInterval: 0.1, Keep: "latest"}
	for match, err := range client.Watch(ctx, moves) {
		if err != nil {
			return err
		}
		target, ok := match.Position()
		if !ok {
			continue
		}
		own, err := client.ReadAll[float64](ctx, follower, pose)
		if err != nil {
			return err
		}
		dx, dy := target.X-own["x"], target.Y-own["y"]
		ahead := math.Hypot(dx, dy)
		turn := math.Remainder(math.Atan2(dy, dx)-own["yaw"], 2*math.Pi)
		speed := max(0, min(0.6, ahead-distance)) * math.Cos(min(math.Abs(turn), math.Pi/2))
		err = client.Velocity(ctx, follower, callboard.Velocity{Forward: speed, Turn: max(-1, min(1, 2*turn))})
		if err != nil && ctx.Err() == nil {
			log.Print(err) // the next one may get through
		}
		if time.Since(printedAt) > time.Second {
			printedAt = time.Now()
			fmt.Printf("%s is %.1f m ahead\n", leader, ahead)
		}
	}
	return nil
}
