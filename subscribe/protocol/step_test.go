package protocol

import (
	"strings"
	"testing"
)

func TestStepOutsideRunNamesTheCommand(t *testing.T) {
	if _, invalid := Decode([]byte(`{"op":"step"}`)); invalid == nil || !strings.Contains(invalid.Message, "callboard run") {
		t.Errorf("got %v, want an error that names callboard run", invalid)
	}
}
