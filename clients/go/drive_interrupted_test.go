package callboard

import (
	"testing"
	"time"
)

func TestLoopReportsAnInterruptionInItsFirstSecond(t *testing.T) {
	d := &drive{epoch: time.Now(), interrupted: map[string]string{}}
	d.lanes = map[string]*lane{"r0": {robot: "r0"}} // it has sent a command, but no velocity
	d.noteInterrupted("r0", "a hold")
	if _, interrupted := d.report(); interrupted["r0"] != "a hold" {
		t.Errorf("the interruptions are %v", interrupted)
	}
}
