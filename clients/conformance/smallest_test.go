//go:build linux

package conformance

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
)

// TestSmallestClient runs the program at the top of PROTOCOL.md against a real broker.
func TestSmallestClient(t *testing.T) {
	systemtest.Require(t)
	page, err := os.ReadFile("../PROTOCOL.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)^[^`]*```python\n(.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatal("PROTOCOL.md does not begin with a program")
	}
	robots := simtest.Serve(t, openFloor, "walls.world", simdriver.Config{Speed: 2}, "r0", "r1")
	brokers := newPair(t, 0.4, [2]string{}, robots, nil)
	source := strings.ReplaceAll(string(block[1]), "ws://127.0.0.1:8800/ws", brokers.relays[0].url())
	file := filepath.Join(t.TempDir(), "smallest.py")
	if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := pythonCommand(t, file)
	cmd.Env = append(cmd.Env, "PYTHONUNBUFFERED=1")
	begin(t, cmd).says(`r1 [\d.]+ 0\.\d+`)
}
