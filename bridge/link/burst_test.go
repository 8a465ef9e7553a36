package link

import (
	"testing"

	"callboard/bridge/overlay/api"
)

func TestSnapshotWeighsEachReadingOnce(t *testing.T) {
	scan := &api.Reading{JSON: make([]byte, 2400)}
	snapshot := &api.Recalled{States: make([]api.HeldState, 3000)}
	for i := range snapshot.States {
		snapshot.States[i].Reading = scan
	}
	m := &api.RoutedMessage{Body: snapshot}
	if weight := max(weigh([]api.Message{m}), wireSize(m)); weight > 300_000 {
		t.Errorf("it weighs %d bytes", weight)
	}
}

func TestBurstOfNotificationsKeepsTheSession(t *testing.T) {
	bubble(t, "reordered", func(t *testing.T) {
		b2, s := begun(t, func(c *Config) {
			c.QueueBytes = 100_000
			c.Reorder = true
		})
		var frames []*api.Frame
		for i := range 2000 {
			frames = append(frames, frameTo("b1", 1, reading(i)))
		}
		b2.Send(frames...)
		if status := b2.Status()[0]; status.Dropped > 0 {
			t.Errorf("the session has ended, and dropped %d messages", status.Dropped)
		}
		s.conn.Close()
		b2.expect(t, "down")
		b2.stop()
	})
}
