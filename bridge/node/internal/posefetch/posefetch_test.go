package posefetch

import (
	"testing"
	"time"

	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/poses"
	"callboard/subscribe/protocol"
)

func TestUnreadablePosesAreAcknowledgedAndRetried(t *testing.T) {
	network := peerstest.Alone(t)
	var acknowledged uint64
	network.Enqueue = func(in api.Input) { acknowledged = in.(*api.Ack).Num }
	f := &fetcher{clients: &Clients{Network: network}, stage: new(poses.Stage)}
	f.Notify(protocol.Notify{Seq: 7, Messages: []byte{0xff}}, time.Time{})
	if acknowledged != 7 || !f.failed.Load() {
		t.Errorf("acknowledged %d, failed %v; want 7 and true", acknowledged, f.failed.Load())
	}
}
