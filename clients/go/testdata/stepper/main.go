// Stepper is a controller with a tiny queue, which leaves its loop after every step
// and stalls in the first.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	callboard "callboard/clients/go"
)

func main() {
	stall, err := time.ParseDuration(os.Args[1] + "s")
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	client, err := callboard.Dial(ctx, callboard.Config{QueueCount: 2})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for done := false; !done; {
		for step, err := range client.Steps(ctx) {
			if err != nil {
				log.Fatal(err)
			}
			fmt.Println(step.Number, step.Time, len(step.Notifications))
			for robot, rules := range step.LimitedBy {
				fmt.Println(robot, "is limited by", rules[0])
			}
			step.Velocity("r0", float64(step.Number), 0, -1)
			step.Command(callboard.StepCommand{Robot: "r1", Name: "stop", Interface: "position2d", Index: new(0)})
			if step.Number == 1 {
				time.Sleep(stall)
			}
			done = step.Done
			break
		}
	}
}
