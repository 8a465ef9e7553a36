package input_test

import "testing"

// Its stamps never go back, because the backlog that it drops is longer than the step.
func TestScannerDropsItsBacklogAcrossAStepBack(t *testing.T) {
	for _, latency := range []float64{0, 0.15, 0.4} {
		robot := lateScanner{period: 0.1, latency: latency, delay: 4, recoversAt: 23, dropsBacklog: true, step: -2}
		robot.runUntil(30)
		if !robot.isCurrent() {
			t.Errorf("with a latency of %g s, it is not current", latency)
		}
	}
}
