//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"callboard/bridge/rigtest"
)

func TestRecordExplainsEmptyRecording(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		absent := fmt.Sprintf("[[player]]\nrobot = \"gone\"\naddress = %q\n", r.address())
		empty := r.serve("empty", r.address(), "")
		b := &execRig{reloadable: r.serve("b", r.address(), r.players()[0]+absent)}
		b.shows("/api/robots", `"state":"up"`, true)
		b.client("").send(`{"op":"publish","robot":"oven","interface":"custom","reading":{"n":1}}`)
		b.shows("/api/robots", `"oven"`, true)
		output := func() string { return filepath.Join(t.TempDir(), "run.mcap") }
		for reason, flags := range map[string][]string{
			"the broker has no robots":                            {"--broker", empty.url},
			"--robot x* matches no robot; the robots are gone":    {"--broker", b.url, "--robot", "x*"},
			"robot gone is away: ":                                {"--broker", b.url, "--robot", "gone"},
			"--device gps matches no device; the devices are cus": {"--broker", b.url, "--device", "gps"},
			"1 connected robot sent no reading":                   {"--broker", b.url, "--robot", "oven"},
		} {
			b.watch, b.out = r.start(append([]string{"record", "-o", output(), "--duration", "1"}, flags...)...)
			b.exits(1)
			b.out.await(1, "nothing was recorded: "+regexp.QuoteMeta(reason))
		}
		r.succeed("record", "-o", output(), "--duration", "1", "--broker", b.url, "--device", "laser")

		b.watch, b.out = r.start("record", "-o", output(), "--broker", b.url, "--robot", "gone")
		b.shows("/api/subscriptions", `"readings"`, true)
		r.must(b.watch.Signal(os.Interrupt))
		b.exits(1)
		b.out.await(1, "nothing was recorded: robot gone is away")
	})
}
