package pair

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/extensions/standby"
)

func TestCloseWaitsForSave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := newSide(t, standby.A, time.Second)
		synced := make(chan error, 1)
		p.state.sync = func(file *os.File) error {
			time.Sleep(time.Second)
			synced <- file.Sync()
			return nil
		}
		p.beginSave(standby.State{Term: 2})
		p.end()
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		if err := <-synced; err != nil {
			t.Errorf("the state did not reach the disk: %v", err)
		}
	})
}
