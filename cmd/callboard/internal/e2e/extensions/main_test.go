package extensions

import (
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestMain(m *testing.M) { commandtest.RunSuite(m) }
