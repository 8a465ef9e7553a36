package push

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// A stop with a key can leave just before the velocity that it follows. They must not wait for each other.
func TestCommandAwaitsOnlyEarlierKeyedCommands(t *testing.T) {
	const stopNumber = 2
	for number, wantsWait := range map[uint64]bool{stopNumber - 1: false, stopNumber + 1: true} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			ticket := func(number uint64) expiry.Ticket {
				return expiry.Ticket{Issued: start, Position: expiry.Position{Number: number}}
			}
			var commands keyed
			commands.add(protocol.Command{Robot: "r0", Name: "stop", Key: "k"}, sender.Sender{}, ticket(stopNumber))
			commands.await(t.Context(), protocol.Command{Robot: "r0", Name: "velocity"}, ticket(number))
			if waited := time.Since(start); waited > 0 != wantsWait {
				t.Errorf("command %d waited %v for command %d; expected a wait: %v", number, waited, stopNumber, wantsWait)
			}
		})
	}
}
