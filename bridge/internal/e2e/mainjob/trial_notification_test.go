package mainjob

import (
	"fmt"
	"slices"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// startSwarmBehindNeighbour returns the broker of two simulated robots, and its neighbour.
func startSwarmBehindNeighbour(r *rig.Rig) (source, edge *rig.Broker) {
	const table = "[[player]]\naddress = %q\n[player.robots]\nr0 = [\"position2d:0\"]\nr1 = [\"position2d:1\"]\n"
	brokers := r.Mesh(fmt.Sprintf(table, simtest.Swarm(r, "r0", "r1")), "")
	brokers[1].AwaitRobots(2)
	return brokers[0], brokers[1]
}

func TestNotificationsHaveTheirTrial(t *testing.T) {
	for name, condition := range map[string]string{"reading": "position.x > -99", "tick": "nearest.distance > 0"} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				source, edge := startSwarmBehindNeighbour(r)
				host := r.NewHost()
				subscriber, err := host.Connect(t.Context(), callboard.Config{Brokers: []string{edge.WebSocketURL()}})
				r.Must(err)
				defer subscriber.Close()
				_, err = subscriber.Subscribe(t.Context(), callboard.Subscription{ID: "s", Condition: condition, Robots: []string{"r0"}})
				r.Must(err)
				time.Sleep(time.Second)

				// The later trials reach the subscriber from the store.
				operator := r.Client(source)
				for reset := range 3 {
					if reset == 1 {
						host.Cable.Unplug()
					}
					_, err = operator.Reset(t.Context(), "*")
					r.Must(err)
					time.Sleep(time.Second)
				}
				source.Stop()
				r.Serve(source.File)
				host.Cable.Plug()

				var trials []uint32
				for deadline := time.After(time.Minute); len(trials) < 5; {
					select {
					case event := <-subscriber.Events():
						if n, is := event.(*callboard.Notification); is {
							trials = slices.Compact(append(trials, n.Trial))
						}
					case <-deadline:
						t.Fatalf("the trials are only %v", trials)
					}
				}
				if want := []uint32{0, 1, 2, 3, 0}; !slices.Equal(trials, want) {
					t.Errorf("the trials are %v; expected %v", trials, want)
				}
			})
		})
	}
}

func TestLiveLoopOutlastsResets(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		_, edge := startSwarmBehindNeighbour(r)
		controller := r.Client(edge)
		operator := r.Client(edge)
		_, err := controller.Subscribe(t.Context(), callboard.Subscription{ID: "s", Condition: "position.vx > 0.29 && position.vx < 0.31"})
		r.Must(err)
		otherReset := make(chan error, 1)
		var trial uint32
		for step, err := range controller.Steps(t.Context()) {
			if err != nil || step.Time > 60 {
				t.Fatalf("the loop has ended in trial %d: %v", trial, err)
			}
			step.Velocity("r0", 0.3, 0, 0)
			if !slices.ContainsFunc(step.Notifications, func(n *callboard.Notification) bool { return n.Robot == "r0" && n.Trial >= trial }) {
				continue
			}
			trial++
			switch trial {
			case 1:
				step.Command(callboard.StepCommand{Robot: "r*", Name: protocol.CommandReset})
			case 2:
				step.Command(callboard.StepCommand{Robot: "r0", Name: protocol.CommandReset})
			case 3:
				go func() {
					_, err := operator.Reset(t.Context(), "*")
					otherReset <- err
				}()
			default:
				r.Must(<-otherReset)
				return
			}
		}
	})
}
