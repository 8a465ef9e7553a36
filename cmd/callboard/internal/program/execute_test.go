package program

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyADeliberateSecondSignalCounts(t *testing.T) {
	for pause, want := range map[time.Duration]int{0: 1, 100 * time.Millisecond: 1, 300 * time.Millisecond: 2} {
		synctest.Test(t, func(t *testing.T) {
			received := make(chan os.Signal)
			defer close(received)
			distinct := make(chan os.Signal, 2)
			go dropRepeats(received, distinct)
			received <- os.Interrupt
			time.Sleep(pause)
			received <- os.Interrupt
			synctest.Wait()
			if len(distinct) != want {
				t.Errorf("two signals %v apart count as %d, want %d", pause, len(distinct), want)
			}
		})
	}
}
