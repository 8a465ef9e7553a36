package link

import (
	"testing"
	"testing/synctest"

	"callboard/bridge/overlay/api"
)

// busyHandler delays only the first frame, and takes frames when the test does.
type busyHandler struct {
	Handler
	frames    chan []api.Message
	expedited int
}

func (h *busyHandler) Delays([]api.Message) bool { return h.expedited == 0 }

func (h *busyHandler) Frame(_ api.BrokerID, _ uint64, frame []api.Message) { h.frames <- frame }

func (h *busyHandler) Expedite(_ api.BrokerID, _ uint64, frame []api.Message) []api.Message {
	h.expedited++
	return frame
}

func TestBacklogReadsAheadInOrderUpToItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		numbered := func(n uint64) []api.Message { return []api.Message{&api.HeadMessage{Last: n}} }
		handler := &busyHandler{frames: make(chan []api.Message)}
		waiting := newBacklog(handler, "b2", 1, 5*weigh(numbered(0)))
		go func() {
			for n := range uint64(20) {
				waiting.add(numbered(n))
			}
		}()
		synctest.Wait()
		if handler.expedited != 6 {
			t.Errorf("%d frames were read ahead; expected 6", handler.expedited)
		}
		for want := range uint64(20) {
			if got := (<-handler.frames)[0].(*api.HeadMessage).Last; got != want {
				t.Errorf("frame %d came in place of %d", got, want)
			}
		}
	})
}
