package commands

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/subscribe/protocol"
)

func TestSlowRobotSkipsToTheNewestVelocity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o order
		var sending sync.WaitGroup
		var newest atomic.Uint64
		for number := uint64(1); number <= 50; number++ {
			e := &envelope{Command: protocol.Command{Robot: "r0", Name: "velocity", Args: []any{1.0}}}
			e.Ticket.Position = expiry.Position{Stream: "s", Connection: "c", Number: number}
			newest.Store(number)
			sending.Go(func() {
				_, _ = o.run(t.Context(), e, func(context.Context) (any, error) {
					if number != newest.Load() {
						t.Errorf("velocity %d ran although %d had arrived", number, newest.Load())
					}
					time.Sleep(331 * time.Millisecond)
					return nil, nil
				})
			})
			time.Sleep(100 * time.Millisecond)
		}
		sending.Wait()
	})
}
