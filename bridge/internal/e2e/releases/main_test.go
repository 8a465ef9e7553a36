package releases

import (
	"testing"

	"callboard/bridge/internal/testing/brokertest"
)

func TestMain(m *testing.M) { brokertest.RunTests(m) }
