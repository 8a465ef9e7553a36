package mainjob

import (
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestScripts(t *testing.T) { commandtest.RunScripts(t) }

// TestSystemScripts runs the scripts that do more without -short.
func TestSystemScripts(t *testing.T) { commandtest.RunSystemScripts(t) }
