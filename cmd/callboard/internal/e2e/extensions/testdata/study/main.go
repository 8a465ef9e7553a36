// Study drives r0 at $SPEED. An argument such as 0.5/2=3 makes it crash at that speed and seed
// in step 3, or for 0 before it connects.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"

	callboard "callboard/clients/go"
)

func crashesIn(step int) bool {
	return slices.Contains(os.Args, fmt.Sprintf("%s/%s=%d", os.Getenv("SPEED"), os.Getenv("CALLBOARD_SEED"), step))
}

func main() {
	if crashesIn(0) {
		log.Fatal("crashed at the start")
	}
	callboard.Main(callboard.Config{}, drive)
}

func drive(ctx context.Context, client *callboard.Client) error {
	speed, err := strconv.ParseFloat(os.Getenv("SPEED"), 64)
	if err != nil {
		return err
	}
	count := 0
	for step, err := range client.Steps(ctx) {
		if err != nil {
			return err
		}
		count++
		if crashesIn(count) {
			return errors.New("crashed")
		}
		step.Velocity("r0", speed, 0, 0)
	}
	return nil
}
