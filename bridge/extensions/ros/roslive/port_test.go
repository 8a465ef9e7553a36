package roslive

import (
	"context"
	"sync"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/player"
	"callboard/player/client"
)

// topicReader notes whether a topic's message has arrived.
type topicReader struct {
	once    sync.Once
	arrived chan struct{}
}

func (*topicReader) Up([]client.Device)    {}
func (*topicReader) Changed(client.Device) {}
func (*topicReader) Round()                {}
func (*topicReader) Overflow(uint64)       {}
func (*topicReader) Down(error)            {}

func (r *topicReader) Message(h player.Header, _ any) {
	if h.Interf == player.InterfaceTopic {
		r.once.Do(func() { close(r.arrived) })
	}
}

// A reload can connect again before the port has closed the previous session.
func TestOverlappingSessionGetsLatchedMessage(t *testing.T) {
	bridge := roslivetest.New(t, roslivetest.Config{})
	bridge.Advertise("/odom", "nav_msgs/Odometry")
	bridge.Advertise("/lift", "plant_msgs/Lift", "float64 height")
	bridge.Latch("/odom", bridge.Odometry(1e9, "odom", "base_link", roslivetest.Pose{}, 0, 0))
	bridge.Latch("/lift", make([]byte, 8))
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	source := New(Config{Address: bridge.URL, Robot: "r0"})
	running.Go(func() { _ = source.Run(ctx) })

	for _, session := range []string{"first", "second"} {
		reader := &topicReader{arrived: make(chan struct{})}
		c, err := client.New(client.Config{
			Address: "r0:6665", Dial: source.Dialer("r0"), Handler: reader, Annotations: true,
			Topic: func(_ player.Addr, topic *player.Topic) bool { return topic != nil && topic.Name == "/lift" },
		})
		if err != nil {
			t.Fatal(err)
		}
		running.Go(func() { _ = c.Run(ctx) })
		select {
		case <-reader.arrived:
		case <-ctx.Done():
			t.Fatalf("the %s session got no message", session)
		}
	}
}
