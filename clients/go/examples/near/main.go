// Near drives a robot ahead and stops it when something is near:
//
//	go run ./clients/go/examples/near ws://127.0.0.1:8800/ws r0
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"

	callboard "callboard/clients/go"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: near BROKER ROBOT")
	}
	broker, robot := os.Args[1], os.Args[2]
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	client, err := callboard.Dial(ctx, callboard.Config{Brokers: []string{broker}})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	context.AfterFunc(ctx, client.Close) // on Ctrl-C: ends the subscription and Events
	command := func(name string, args ...any) (succeeded bool) {
		_, err := client.Command(ctx, callboard.Command{Robot: robot, Name: name, Args: args})
		if err != nil {
			log.Printf("%s: %v", name, err)
		}
		return err == nil
	}

	// The broker tests every scan; only the first one that matches comes here.
	_, err = client.Subscribe(ctx, callboard.Subscription{
		ID: "near", Condition: "laser.front < 0.8", Robots: []string{robot},
		Trigger: "rising", Select: map[string]string{"front": "laser.front"},
	})
	if err != nil {
		client.Close() // log.Fatal skips deferred calls
		log.Fatal(err)
	}
	// The robot also stops if this program ends.
	if !command("velocity", 0.5, 0, 0) {
		return
	}
	for event := range client.Events() {
		switch e := event.(type) {
		case *callboard.Interrupted: // the library has logged why
			return
		case *callboard.Notification:
			if command("stop") {
				fmt.Printf("%s stopped, %.2f m ahead\n", e.Robot, e.Values("near")["front"])
			}
			return
		}
	}
	if err := client.Err(); err != nil {
		log.Fatal(err)
	}
}
