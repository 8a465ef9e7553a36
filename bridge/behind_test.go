package bridge_test

import (
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/clientapi"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// blockingOutbox holds up the event loop with its first message.
type blockingOutbox struct {
	clientapi.Outbox
	released chan struct{}
}

func (o blockingOutbox) Send(any)                    { <-o.released }
func (o blockingOutbox) Close(protocol.Code, string) {}

func TestBlockedLoopIsReported(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		settings, problems := config.Load(r.Configure("b1", r.Player(&rig.Robot{}).Table("r0")), func(*config.Config) {})
		r.Must(problems.Err())
		log := r.NewLog("b1")
		b, err := r.NewBridge(bridge.Config{Config: settings, Logger: log.Logger()})
		r.Must(err)
		r.Go(b.Run)
		r.Until("the robot is up", func() bool { return r.RobotsUp(b.URL()) == 1 })
		observe := func() (float64, node.Broker) {
			seconds, err := r.Metric(b.URL(), "callboard_node_behind_seconds")
			r.Must(err)
			var brokers []node.Broker
			r.Must(r.GetJSON(b.URL()+"/api/brokers", &brokers))
			return seconds, brokers[0]
		}

		out := blockingOutbox{released: make(chan struct{})}
		time.AfterFunc(20*time.Second, func() { close(out.released) })
		r.Must(b.Node().Hello(t.Context(), b.Node().Connect(out, "test"), protocol.Hello{}, clientapi.Grant{}))
		time.Sleep(5 * time.Second)
		if !strings.Contains(log.String(), "the broker is behind") {
			t.Errorf("the log has no warning: %s", log)
		}
		if seconds, listed := observe(); seconds < 4 || !listed.IsBehind() || !listed.Here || listed.Error == "" {
			t.Errorf("while it is blocked, the metric is %v, and the list has %+v", seconds, listed)
		}

		time.Sleep(20 * time.Second)
		if seconds, listed := observe(); seconds != 0 || listed.IsBehind() || listed.Error != "" {
			t.Errorf("afterwards, the metric is %v, and the list has %+v", seconds, listed)
		}
		if got := strings.Count(log.String(), "the broker has caught up"); got != 1 {
			t.Errorf("it has caught up %d times: %s", got, log)
		}
	})
}
