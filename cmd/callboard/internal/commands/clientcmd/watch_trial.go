package clientcmd

import (
	callboard "callboard/clients/go"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"
)

// noteTrial reports a robot's first notification of each trial after a reset.
func (w *watcher) noteTrial(n *callboard.Notification) {
	if n.Source == protocol.Corrections { // it may repeat an earlier reading
		return
	}
	if n.Trial == 0 {
		delete(w.trials, n.Robot)
		return
	}
	if n.Trial == w.trials[n.Robot] {
		return
	}
	if w.trials == nil {
		w.trials = map[string]uint32{}
	}
	w.trials[n.Robot] = n.Trial
	w.note("%s is in trial %d", safetext.Line(n.Robot), n.Trial)
}
