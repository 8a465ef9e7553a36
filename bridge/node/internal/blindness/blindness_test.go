package blindness

import (
	"sync/atomic"
	"testing"

	"callboard/bridge/internal/blind"
	"callboard/bridge/node/internal/peers/peerstest"
)

func TestPollNamesLocalRobots(t *testing.T) {
	local, _ := peerstest.Robots(t)
	supplies := &Supplies{Network: peerstest.Alone(t), Robots: local, Events: new(atomic.Uint64), IdentifySkipped: func([]blind.Robot) {}}
	supplies.Register()
	peerstest.ExpectAnswer(t, supplies.Network, NewQuestion(blind.Cursor{}), QuestionPrefix+`{"epoch":"","version":0},"skips":true}`, `"r0"`)
}
