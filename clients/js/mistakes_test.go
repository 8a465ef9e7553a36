package js_test

import (
	"testing"

	"callboard/internal/testing/clienttest"
	"callboard/internal/testing/systemtest"
)

func TestMistakes(t *testing.T) {
	systemtest.Require(t)
	runNode(t, "testdata/mistakes.js", clienttest.Broker(t), clienttest.Untrusted(t), clienttest.Down(t))
}
