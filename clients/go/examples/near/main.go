// Near drives a robot ahead and stops it when something is near:
//
//	go run ./clients/go/examples/near ws://127.0.0.1:8800/ws r0
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	callboard "callboard/clients/go"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: near BROKER ROBOT")
	}
	callboard.Main(callboard.Config{Brokers: os.Args[1:2]}, near)
}

func near(ctx context.Context, client *callboard.Client) error {
	robot := os.Args[2]
	// The robot also stops if this program ends.
	if err := client.Velocity(ctx, robot, callboard.Velocity{Forward: 0.5}); err != nil {
		return err
	}
	// The broker tests every scan; only the first one that matches comes here.
	match, err := client.WaitUntil(ctx, callboard.Wait{
		Condition: "laser.front < 0.8", Robot: robot, Select: map[string]string{"front": "laser.front"},
	})
	if err != nil {
		return err
	}
	if err := client.Stop(ctx, robot); err != nil {
		return err
	}
	fmt.Printf("%s stopped, %.2f m ahead\n", robot, match.Values()["front"])
	return nil
}
