package driving

import (
	"testing"

	"callboard/internal/testing/brokertest"
)

func TestMain(m *testing.M) { brokertest.RunTests(m) }
