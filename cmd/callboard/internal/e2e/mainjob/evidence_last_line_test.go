package mainjob

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

// Only the last line of each log breaks the rule.
func TestEvidenceOfLastLine(t *testing.T) {
	const playerHead = "%.3f 16777343 6665 "
	for name, c := range map[string]struct{ format, usual, last, rule string }{
		"Player, a flag":      {playerHead + "position2d 00 001 001 +00.000 +00.000 +0.000 +00.000 +00.000 +00.000 %s", "0", "1", "position.stall"},
		"Player, a position":  {playerHead + "position2d 00 001 001 %s +00.000 +0.000 +00.000 +00.000 +00.000 0", "+00.000", "+07.000", "position.x > 5"},
		"Player, decimals":    {playerHead + "aio 00 001 001 0002 1.000 %s", "1.000", "17.250", "aio.voltages[1] > 5"},
		"CARMEN":              {"ODOM %[2]s 0 0 0 0 0 %.3[1]f host %.3[1]f", "0", "7", "position.x > 5"},
		"CARMEN, logger time": {"FLASER 2 4.00 %[2]s 0 0 0 0 0 0 0 host %.3[1]f", "4.00", "0.20", "laser.min < 1"},
		"CARMEN, no times":    {"FLASER 2 4.00 %[2]s 0.000 0.000 0.000 0.000 0.000 0.000", "4.00", "0.20", "laser.min < 1"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "run.log")
			query := func(text, rule string) string {
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				code, stdout, stderr := commandtest.RunProgram(t.Context(), "query", path, "--never", rule)
				return fmt.Sprintf("%d %s%s", code, stdout, stderr)
			}
			var earlier string
			for step := range 200 {
				earlier += fmt.Sprintf(c.format+"\n", 100+float64(step)/10, c.usual)
			}
			last := fmt.Sprintf(c.format, 120.0, c.last)
			for want, line := range map[string]string{"1 fail": last, "0 pass": fmt.Sprintf(c.format, 120.0, c.usual)} {
				clean := query(earlier+line+"\n", c.rule)
				if !strings.HasPrefix(clean, want) {
					t.Fatalf("want %s, got %s", want, clean)
				}
				if got := query(earlier+line, c.rule); got != clean {
					t.Errorf("without the line end:\n%swith it:\n%s", got, clean)
				}
			}
			for length := 1; length < len(last); length++ {
				got := query(earlier+last[:length], c.rule)
				isRefused := strings.HasPrefix(got, "1 error") && strings.Contains(got, "--allow-damaged")
				if !isRefused && !strings.HasPrefix(got, "1 fail") {
					t.Fatalf("cut to %q: %s", last[:length], got)
				}
			}
		})
	}
}
