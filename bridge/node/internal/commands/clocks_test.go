package commands

import (
	"testing"

	"callboard/bridge/node/internal/peers/peerstest"
)

func TestClockAnswerRepeatsNonce(t *testing.T) {
	network := peerstest.Alone(t)
	NewClocks(network)
	peerstest.ExpectAnswer(t, network, clockQuestion{Nonce: "x"}, `{"clock":"x","robots":null}`, `{"nonce":"x","clock":{"broker":"b1"`)
}
