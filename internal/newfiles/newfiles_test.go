package newfiles

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFailedCreateLeavesNothing(t *testing.T) {
	root := t.TempDir()
	err := Create(filepath.Join(root, "a", "b"), []File{{"c/first", nil}, {"c/first", nil}})
	if left, _ := os.ReadDir(root); err == nil || len(left) > 0 {
		t.Errorf("got %v, and %v is left", err, left)
	}
}
