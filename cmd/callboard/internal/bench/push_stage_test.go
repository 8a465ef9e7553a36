package bench

import (
	"context"
	"runtime"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
)

func TestPushStage(t *testing.T) {
	systemtest.Require(t) // starts processes, and runs in real time
	program := systemtest.Callboard(t)
	got := figures(t, func(ctx context.Context, v Values, report func(Result)) error {
		return measureStage(ctx, v, program, report)
	}, Values{"stage-robots": 13, "robots-time": 500 * time.Millisecond, "against": program})
	for _, broker := range []string{"callboard, 0 rules", "callboard, 5 rules", program + ", 5 rules"} {
		name := broker + ", 13 robots at once: "
		between(t, got, name+"readings sent", 130, 130)
		between(t, got, name+"last notification p50", 1, 3e7)
		if runtime.GOOS == "linux" {
			between(t, got, name+"CPU time per reading", 0.1, 1e5)
			between(t, got, name+"wake-ups per step", 0.1, 1e5)
		}
	}
}
