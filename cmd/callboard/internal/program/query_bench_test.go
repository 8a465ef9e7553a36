//go:build unix

package program

import (
	"io"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// BenchmarkQueryLines reports the CPU time of query's default lines, relative to --json.
// Every scan of three wandering robots matches.
func BenchmarkQueryLines(b *testing.B) {
	dir := b.TempDir()
	cpuTimeOf(b, "run", "cave", "--wander", "--duration", "300", "--record", dir)
	recording := filepath.Join(dir, "cave-seed-1.mcap")
	var linesTime, jsonTime time.Duration
	for b.Loop() {
		linesTime += cpuTimeOf(b, "query", recording, "laser.min < 100")
		jsonTime += cpuTimeOf(b, "query", recording, "laser.min < 100", "--json")
	}
	b.ReportMetric(linesTime.Seconds()/jsonTime.Seconds(), "x-json")
}

// cpuTimeOf runs a command, and discards its output.
func cpuTimeOf(b *testing.B, arguments ...string) time.Duration {
	var log strings.Builder
	env := &cmdutil.Env{Name: "callboard", Stdout: io.Discard, Stderr: &log, Getenv: func(string) string { return "" }}
	before := usedCPUTime(b)
	if status := Run(b.Context(), env, arguments); status != cmdutil.ExitOK {
		b.Fatalf("%q: status %d\n%s", arguments, status, &log)
	}
	return usedCPUTime(b) - before
}

func usedCPUTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
