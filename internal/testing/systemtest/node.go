package systemtest

import (
	"bytes"
	"testing"
)

// RunNode runs a script with Node.js, and returns what it prints.
func RunNode(t testing.TB, script string, arguments ...string) []byte {
	t.Helper()
	node := Node(t, append([]string{script}, arguments...)...)
	var wrong bytes.Buffer
	node.Stderr = &wrong
	out, err := node.Output()
	if err != nil {
		t.Fatalf("node %s: %v\n%s%s", script, err, out, wrong.Bytes())
	}
	return out
}
