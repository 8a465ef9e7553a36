package robots

import (
	"fmt"
	"sync/atomic"

	"callboard/subscribe/input"
)

// clockWarning describes a sensor that has always been behind its server's clock.
type clockWarning struct {
	of   *input.Input // guarded by the testing lock
	text atomic.Value // a string
}

// review requires the testing lock.
func (w *clockWarning) review(record *input.Record) {
	in, seconds := record.SteadilyBehind()
	if in == w.of {
		return
	}
	w.of = in
	if in == nil {
		w.text.Store("")
		return
	}
	const format = `%s is steadily %.1f s behind its server's clock, and counts as current; if that is a delay, set %s.clock = "server", or else "own"`
	w.text.Store(fmt.Sprintf(format, in.Name, seconds, in.SettingsKey()))
}

func (w *clockWarning) String() string {
	text, _ := w.text.Load().(string)
	return text
}
