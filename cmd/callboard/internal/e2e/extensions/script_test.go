package extensions

import (
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestExtensionScripts(t *testing.T) { commandtest.RunScripts(t) }

// TestExtensionSystemScripts runs the scripts that do more without -short.
func TestExtensionSystemScripts(t *testing.T) { commandtest.RunSystemScripts(t) }
