package blindness

import (
	"testing"

	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/robots/blind"
)

func TestPollNamesLocalRobots(t *testing.T) {
	local, _ := peerstest.Robots(t)
	supplies := &Supplies{Network: peerstest.Alone(t), Robots: local, IdentifySkipped: func([]blind.Robot) {}}
	supplies.Register()
	peerstest.ExpectAnswer(t, supplies.Network, NewQuestion(blind.Cursor{}), QuestionPrefix+`{"epoch":"","version":0}}`, `"r0"`)
}
