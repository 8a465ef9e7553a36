package clientcmd

import (
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/protocol"
)

func TestWatchReportsEachTrialOnce(t *testing.T) {
	var stderr strings.Builder
	w := &watcher{env: &cmdutil.Env{Stderr: &stderr}}
	for _, n := range []protocol.Notify{
		{Robot: "r0", Trial: 0},
		{Robot: "r0", Trial: 1},
		{Robot: "r0", Trial: 0, Source: protocol.Corrections},
		{Robot: "r0", Trial: 1},
		{Robot: "r1", Trial: 4},
		{Robot: "r0", Trial: 0}, // the broker has restarted
		{Robot: "r0", Trial: 1},
	} {
		w.noteTrial(&callboard.Notification{Notify: n})
	}
	const want = "r0 is in trial 1\nr1 is in trial 4\nr0 is in trial 1\n"
	if got := strings.ReplaceAll(stderr.String(), "callboard watch: ", ""); got != want {
		t.Errorf("got %q; expected %q", got, want)
	}
}
