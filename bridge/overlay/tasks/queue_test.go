package tasks

import "testing"

func TestTaskKeyDigest(t *testing.T) {
	if (taskKey{"ab", "c"}).digest() == (taskKey{"a", "bc"}).digest() {
		t.Error("two clients' keys are one")
	}
}
