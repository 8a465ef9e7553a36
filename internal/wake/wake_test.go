package wake

import "testing"

func TestSignalsMergeAndNeverBlock(t *testing.T) {
	pending := make(chan struct{}, 1)
	Signal(pending)
	Signal(pending)
	Signal(nil)
	if len(pending) != 1 {
		t.Errorf("%d signals are pending, want 1", len(pending))
	}
}
