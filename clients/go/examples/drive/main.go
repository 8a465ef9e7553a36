// Drive serves orders to drive a robot ahead. It reports the progress of each, and answers
// with the distance:
//
//	go run ./clients/go/examples/drive ws://127.0.0.1:8800/ws r0
//	callboard request r0/drive '{"metres": 1.5}' --progress
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"

	callboard "callboard/clients/go"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: drive BROKER ROBOT")
	}
	callboard.Main(callboard.Config{Brokers: os.Args[1:2]}, serve)
}

func serve(ctx context.Context, client *callboard.Client) error {
	robot := os.Args[2]
	server, err := client.Serve(robot+"/drive", func(ctx context.Context, t *callboard.Task) (any, error) {
		return drive(ctx, client, robot, t)
	})
	if err != nil {
		return err
	}
	fmt.Printf("serves %s/drive\n", robot)
	select {
	case <-ctx.Done():
		return nil
	case <-server.Done():
		return server.Err()
	}
}

type progress struct {
	Driven float64 `json:"driven"`
}

func drive(ctx context.Context, client *callboard.Client, robot string, t *callboard.Task) (done progress, err error) {
	var order struct{ Metres float64 }
	if err := json.Unmarshal(t.Body, &order); err != nil || order.Metres <= 0 {
		return done, err
	}
	start, err := client.ReadAll[float64](ctx, robot, map[string]string{"x": "position.x", "y": "position.y"})
	if err != nil {
		return done, err
	}
	defer client.Stop(context.WithoutCancel(ctx), robot) // also if the order is cancelled
	if err := client.Velocity(ctx, robot, callboard.Velocity{Forward: 0.4}); err != nil {
		return done, err
	}
	moves := callboard.Wait{Condition: "position.time >= 0", Robot: robot, MinInterval: 0.1, Keep: "latest"}
	for match, err := range client.Watch(ctx, moves) {
		if err != nil {
			return done, err
		}
		if now, ok := match.Position(); ok {
			done.Driven = math.Hypot(now.X-start["x"], now.Y-start["y"])
		}
		if done.Driven >= order.Metres {
			break
		}
		t.Progress(done)
	}
	return done, nil
}
