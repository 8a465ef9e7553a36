// Package nodetest lets tests run programs on node with packages of npm.
package nodetest

import (
	"bytes"
	"testing"

	"callboard/player/systemtest"
)

// Run runs a script and returns what it prints.
func Run(t testing.TB, script string, arguments ...string) []byte {
	t.Helper()
	node := systemtest.Node(t, append([]string{script}, arguments...)...)
	var wrong bytes.Buffer
	node.Stderr = &wrong
	out, err := node.Output()
	if err != nil {
		t.Fatalf("node %s: %v\n%s%s", script, err, out, wrong.Bytes())
	}
	return out
}
