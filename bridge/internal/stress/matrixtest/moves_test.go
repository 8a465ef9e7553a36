package matrixtest

import (
	"fmt"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// The cells have no broker that stays away, and only one kind of registry.
func TestButtonMovesWithItsProgram(t *testing.T) {
	recipes, err := loadRecipes()
	if err != nil {
		t.Fatal(err)
	}
	registries := map[string]string{"every": "mode = 'every'", "first": "mode = 'one'\nbroker = 'b0'", "second": "mode = 'one'\nbroker = 'b1'"}
	undeclared := stopRule("stop-all", `other("button", custom.pressed)`) + "robots = ['r*']\nlatch = true\n"
	for where, registry := range registries {
		for kind, rule := range map[string]string{"declared": recipes["stop-all"], "undeclared": undeclared} {
			t.Run(where+"/"+kind, func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) { checkButtonMoves(t, "[registry]\n"+registry+"\n"+rule) })
			})
		}
	}
}

func checkButtonMoves(t *testing.T, text string) {
	r := rig.Of(t)
	links := []string{r.FreeAddress(), r.FreeAddress()}
	robots := []*rig.Robot{{}, {}}
	var brokers []*rig.Broker
	for i, robot := range robots {
		head := fmt.Sprintf("links = %q\n[[neighbour]]\nid = 'b%d'\naddress = %q\n", links[i], 1-i, links[1-i])
		brokers = append(brokers, r.Broker(fmt.Sprint("b", i), head+r.Player(robot).Table(fmt.Sprint("r", i))+text))
	}
	sleep(3)
	button := r.Client(brokers...)
	operator := r.Client(brokers[1])
	publish := func(count int, isPressed bool) {
		for range count {
			r.Must(button.Publish(t.Context(), callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": isPressed}}))
			sleep(programPeriod)
		}
	}
	expectSpeed := func(when string, robot int, want float64) {
		t.Helper()
		err := rig.Drive(operator, fmt.Sprint("r", robot), cruise, duration(1))
		publish(1, false)
		if got := robots[robot].Speed(); got != want {
			t.Fatalf("%s, r%d has the speed %v, want %v (%v)", when, robot, got, want, err)
		}
	}
	publish(20, false)
	expectSpeed("at first", 1, cruise)
	brokers[0].Stop()
	publish(20, false)
	expectSpeed("without the first broker", 1, cruise)
	brokers[0].Start()
	publish(40, false)
	for i := range robots {
		expectSpeed("after its return", i, cruise)
	}
	publish(2, true)
	publish(5, false)
	for i := range robots {
		expectSpeed("after a press", i, stands)
	}
}
