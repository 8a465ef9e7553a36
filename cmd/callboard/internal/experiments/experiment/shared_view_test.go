//go:build unix

package experiment

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/robots/judge"
	callboard "callboard/clients/go"
)

var _ = func() bool {
	behaviours["listen"] = listenToSensors
	return true
}()

// listenToSensors prints how many poses it gets, and when its laser is first reported as blind.
func listenToSensors() {
	ctx := context.Background()
	c := dialRun()
	defer c.Close()
	for id, condition := range map[string]string{"scans": "laser.min < 0", "poses": "!position.stall"} {
		_, err := c.Subscribe(ctx, callboard.Subscription{ID: id, Condition: condition})
		must(err)
	}
	poses := 0
	blindAt := 0.0
	for step, err := range c.Steps(ctx) {
		must(err)
		poses += len(step.Notifications)
		if blindAt == 0 && len(c.Blind("scans")) > 0 {
			blindAt = step.Time
		}
	}
	fmt.Printf("%d poses, blind at %.0f s\n", poses, blindAt)
}

// The controller sees the same whether or not a rule shares its view, also if all devices are late.
func TestControllerSharesTheViewOfRules(t *testing.T) {
	for _, never := range [][]string{nil, {"laser.min < 0"}} {
		c := atWall(t, "lag:laser@2 lag:position2d@2 lag:sonar@2")
		c.Controller = playerProgram("listen")
		c.Rules = judge.Rule{}.Rules(never, nil)
		var output strings.Builder
		c.Output = &output
		runOne(t, c)
		if got := output.String(); !strings.Contains(got, "69 poses, blind at 4 s") {
			t.Errorf("with the rules %q: got %q", never, got)
		}
	}
}
