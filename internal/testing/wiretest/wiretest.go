// Package wiretest pins the messages between brokers in testdata, with the version of their protocol.
// With CALLBOARD_UPDATE_WIRE=1, tests rewrite the pinned files, but only for a higher version.
package wiretest

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Golden compares encoded messages with testdata/wire.golden.
func Golden(t *testing.T, version int, messages [][]byte) {
	t.Helper()
	var lines []string
	for _, message := range messages {
		lines = append(lines, hex.EncodeToString(message))
	}
	pin(t, "testdata/wire.golden", version, lines)
}

// Schema compares the lines that describe messages with testdata/wire.schema.
func Schema(t *testing.T, version int, lines []string) {
	t.Helper()
	pin(t, "testdata/wire.schema", version, lines)
}

func pin(t *testing.T, file string, version int, lines []string) {
	t.Helper()
	if err := compare(file, version, lines, os.Getenv("CALLBOARD_UPDATE_WIRE") != ""); err != nil {
		t.Errorf("%s: %v", file, err)
	}
}

func compare(file string, version int, lines []string, mayUpdate bool) error {
	pinned, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var pinnedVersion int
	if _, err := fmt.Sscanf(string(pinned), "version %d", &pinnedVersion); err != nil {
		return fmt.Errorf("the first line has no version: %w", err)
	}
	current := fmt.Sprintf("version %d\n%s\n", version, strings.Join(lines, "\n"))
	switch {
	case current == string(pinned):
		return nil
	case version <= pinnedVersion:
		return fmt.Errorf("the messages have changed; raise frame.Version, as bridge/link/frame/DESIGN.md describes (-pinned +current):\n%s", cmp.Diff(string(pinned), current))
	case !mayUpdate:
		return errors.New("the version was raised; run this test with CALLBOARD_UPDATE_WIRE=1")
	}
	return os.WriteFile(file, []byte(current), 0o644)
}
