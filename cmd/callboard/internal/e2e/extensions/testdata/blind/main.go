// Blind drives the robots r0, r1, … at full speed, and reads no sensor.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"

	callboard "callboard/clients/go"
)

func main() {
	robots, turn := flag.Int("robots", 100, "number of robots"), flag.Float64("turn", 0, "turn rate in rad/s")
	flag.Parse()
	client, err := callboard.Dial(context.Background(), callboard.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for step, err := range client.Steps(context.Background()) {
		if err != nil {
			log.Fatal(err)
		}
		for i := range *robots {
			step.Velocity(fmt.Sprint("r", i), 1, 0, *turn)
		}
	}
}
