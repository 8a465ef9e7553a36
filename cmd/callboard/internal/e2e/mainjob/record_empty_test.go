//go:build unix

package mainjob

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestRecordExplainsEmptyRecording(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		absent := fmt.Sprintf("[[player]]\nrobot = \"gone\"\naddress = %q\n", r.Address())
		empty := r.Serve("empty", r.Address(), "")
		b := &execRig{Reloadable: r.Serve("b", r.Address(), r.Players()[0]+absent)}
		b.Shows("/api/robots", `"state":"up"`, true)
		b.Client("").Send(`{"op":"publish","robot":"oven","interface":"custom","reading":{"n":1}}`)
		b.Shows("/api/robots", `"oven"`, true)
		output := func() string { return filepath.Join(t.TempDir(), "run.mcap") }
		for reason, flags := range map[string][]string{
			"the broker has no robots":                            {"--broker", empty.URL},
			"--robot x* matches no robot; the robots are gone":    {"--broker", b.URL, "--robot", "x*"},
			"robot gone is away: ":                                {"--broker", b.URL, "--robot", "gone"},
			"--device gps matches no device; the devices are cus": {"--broker", b.URL, "--device", "gps"},
			"1 connected robot sent no reading":                   {"--broker", b.URL, "--robot", "oven"},
		} {
			b.watch, b.out = r.Start(append([]string{"record", "-o", output(), "--duration", "1"}, flags...)...)
			b.exits(1)
			b.out.Await(1, "nothing was recorded: "+regexp.QuoteMeta(reason))
		}
		r.Succeed("record", "-o", output(), "--duration", "1", "--broker", b.URL, "--device", "laser", "--robot", "r0")

		b.watch, b.out = r.Start("record", "-o", output(), "--broker", b.URL, "--robot", "gone")
		b.Shows("/api/subscriptions", `"readings"`, true)
		r.Must(b.watch.Signal(os.Interrupt))
		b.exits(1)
		b.out.Await(1, "nothing was recorded: robot gone is away")
	})
}
