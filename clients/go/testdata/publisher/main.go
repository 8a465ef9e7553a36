// Publisher is a controller that drives r0, and publishes values of r0 and of a door.
package main

import (
	"context"
	"log"

	callboard "callboard/clients/go"
)

func main() {
	ctx := context.Background()
	client, err := callboard.Dial(ctx, callboard.Config{})
	check(err)
	defer client.Close()
	_, err = client.Subscribe(ctx, callboard.Subscription{ID: "own", Condition: "custom.step > 0"})
	check(err)
	heard := 0
	for step, err := range client.Steps(ctx) {
		check(err)
		heard += len(step.Notifications)
		fields := map[string]any{"step": step.Number, "heard": heard, "slow": step.Number >= 10}
		check(client.Publish(ctx, callboard.Reading{Robot: "r0", Fields: fields}))
		check(client.PublishUnconfirmed(ctx, callboard.Reading{Robot: "door", Fields: map[string]any{"open": step.Number >= 15}}))
		step.Velocity("r0", 0.5, 0, 0)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
