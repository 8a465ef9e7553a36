// Obey is a controller that prints its steps, and does what its notifications' values say.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	callboard "callboard/clients/go"
)

func main() {
	ctx := context.Background()
	client, err := callboard.Dial(ctx, callboard.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for _, s := range []callboard.Subscription{{ID: "near", Condition: "true"}, {ID: "edge", Condition: "true", Trigger: "rising"}} {
		if _, err := client.Subscribe(ctx, s); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println("left", obey(ctx, client))
}

func obey(ctx context.Context, client *callboard.Client) error {
	for step, err := range client.Steps(ctx) {
		if err != nil {
			return err
		}
		var seqs string
		for _, n := range step.Notifications {
			seqs += fmt.Sprint(" ", n.Seq)
		}
		fmt.Printf("step%s skipped %d\n", seqs, step.Skipped)
		if step.Done {
			fmt.Println("done")
		}
		for robot, rules := range step.LimitedBy {
			fmt.Println("limited", robot, rules[0])
		}
		for robot, why := range step.Interrupted {
			fmt.Println("interrupted", robot, why)
		}
		for _, n := range step.Notifications {
			values := n.Values("near")
			switch name, _ := values["do"].(string); name {
			case "":
			case "time":
				fmt.Println("time", step.Time)
			case "leave":
				return nil
			case "hang":
				if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
					return err
				}
			default:
				args, _ := values["args"].([]any)
				step.Command(callboard.StepCommand{Robot: n.Robot, Name: name, Args: args})
			}
		}
	}
	return nil
}
