package node

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"callboard/bridge/internal/transit"
)

// In any order of arrival over three connections, exactly the overtaken commands are dropped.
func TestOvertakenCommandsAreDropped(t *testing.T) {
	for seed := range uint64(200) {
		var o order
		newest := map[string]int{}
		r := rand.New(rand.NewPCG(seed, 0))
		for _, i := range r.Perm(12) {
			robot, stream := strconv.Itoa(r.IntN(2)), strconv.Itoa(r.IntN(2))
			leave, err := o.enter(t.Context(), robot, transit.Position{Stream: stream, Attachment: uint64(i / 4), Connection: strconv.Itoa(i / 4), Number: uint64(i % 4)})
			if (err != nil) != (i < newest[robot+stream]) {
				t.Fatalf("seed %d: command %d after %d: %v", seed, i, newest[robot+stream], err)
			}
			if err == nil {
				newest[robot+stream] = i
				leave()
			}
		}
	}
}
