package mainjob

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// stateReader keeps the last state that a client has received for each robot and subscription.
type stateReader struct {
	mu     sync.Mutex
	states map[[2]string]bool
}

func (r *stateReader) read(ctx context.Context, c *callboard.Client) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case event := <-c.Events():
			if n, isNotification := event.(*callboard.Notification); isNotification {
				r.mu.Lock()
				for _, name := range n.Subscriptions {
					r.states[[2]string{n.Robot, name.ID}] = *name.State
				}
				r.mu.Unlock()
			}
		}
	}
}

// count returns how many states are known, and how many of those are true.
func (r *stateReader) count() (known, holding int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, state := range r.states {
		if state {
			holding++
		}
	}
	return len(r.states), holding
}

// A client has more states than its broker compares at once, and than its window of corrections holds.
func TestManyChangeSubscriptions(t *testing.T) { testManyStates(t, 20, 600, 600) }

// A client asks for a million states. Those up to the limit are served, and it is told of the others.
func TestChangeSubscriptionsPastTheLimit(t *testing.T) {
	systemtest.Require(t)
	testManyStates(t, 100, 10000, 3000)
}

func testManyStates(t *testing.T, robots, asked, subscriptions int) {
	rig.Simulate(t, func(t *testing.T) {
		var names []string
		for robot := range robots {
			names = append(names, fmt.Sprint("r", robot))
		}
		far := brokertest.NewPuppets(t, names...)
		near := brokertest.NewPuppets(t, "near")
		brokers, stops := brokertest.Spread(t, "every", near, far)
		light := brokertest.Attach(t, brokers[0])
		brokertest.Subscribe(t, light, protocol.Subscription{ID: "scans", Condition: "laser.count > 0", Robots: []string{"near"}})
		scanTime := 0.0
		timeScan := func() time.Duration {
			scanTime++
			sentAt := time.Now()
			near.Scan(0, scanTime)
			brokertest.Next(t, light)
			return time.Since(sentAt)
		}
		var delayAlone time.Duration
		for range 10 { // the first scans are held, in case they have a second part
			delayAlone = timeScan()
		}
		heavy := brokertest.Attach(t, brokers[0])
		reader := &stateReader{states: map[[2]string]bool{}}
		rig.Of(t).Go(func(ctx context.Context) error { return reader.read(ctx, heavy) })
		for i := range asked {
			condition := fmt.Sprintf("laser.min < %d.5", i)
			sub := protocol.Subscription{ID: fmt.Sprint("s", i), Condition: condition, Trigger: protocol.TriggerChange, Robots: []string{"r*"}}
			if i < subscriptions {
				brokertest.Subscribe(t, heavy, sub)
			} else if _, err := heavy.Subscribe(t.Context(), sub); err == nil || !strings.Contains(err.Error(), "states") {
				t.Fatalf("subscription %d: %v; expected a refusal that names the limit of states", i, err)
			}
		}
		expectTrue := func(perRobot int) {
			t.Helper()
			rig.Of(t).Until(fmt.Sprintf("%d states of each robot are true", perRobot), func() bool {
				if delay := timeScan(); delay > delayAlone+time.Millisecond {
					t.Errorf("the other client's scan took %v, and %v when it was alone", delay, delayAlone)
				}
				known, holding := reader.count()
				return known == robots*subscriptions && holding == robots*perRobot
			})
		}
		for step, distance := range []float32{500, 20, 300} {
			for robot := range uint16(robots) {
				scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 1000, Ranges: []float32{distance, distance, distance}}
				far.Pub.Publish(player.Addr{Interf: player.InterfaceLaser, Index: robot}, 1, float64(step+1), scan)
			}
			expectTrue(subscriptions - int(distance))
		}
		stops[1]()
		expectTrue(0)
	})
}
