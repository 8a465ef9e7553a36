package explain

import (
	"slices"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/why"
)

var (
	wandering     = why.Reason{Code: why.OtherSender, Message: "it wanders by itself while no program commands it"}
	wanderingRest = why.Reason{Code: why.NoCommand, Message: "it wanders by itself, but rests for a few seconds after each stop"}
)

// idleReasons explains a robot at rest that has no running command.
func (f *Facts) idleReasons() []why.Reason {
	ended := slices.Concat(f.endReasons(), f.motorReasons())
	wasCommanded := f.Live.Account.Kind != motion.Other
	if f.IsReplayed || wasCommanded && !f.Wanders {
		return slices.Concat(ended, f.limitReasons(f.Live.Account.Limits))
	}
	blocking, others := f.splitLimits()
	switch {
	case wasCommanded:
	case f.Wanders && (blocking != nil || f.WorldPaused):
		ended = f.motorReasons() // it needs no command
	case f.Wanders && f.Base != nil && f.Base.Stall:
		ended[0] = stall
	case f.Wanders:
		ended[0] = wanderingRest
	case blocking != nil:
		ended[0].Remedy = "" // the suggested command would not move it
	}
	return slices.Concat(blocking, ended, others)
}

// splitLimits describes the limits that forbid driving forward, and the others.
func (f *Facts) splitLimits() (blocking, others []why.Reason) {
	for _, limit := range f.Live.Account.Limits {
		reason := f.limitReason(limit, "limits")
		if limit.Forward == 0 || limit.Speed == 0 {
			blocking = append(blocking, reason)
		} else {
			others = append(others, reason)
		}
	}
	return blocking, others
}

// mayBeBraking reports whether a command is still in force, or has only just ended.
func (f *Facts) mayBeBraking() bool {
	account := &f.Live.Account
	switch account.Kind {
	case motion.Other:
		return false
	case motion.Stop:
		return f.Live.Now.Sub(account.Since) < brakingTime
	}
	return account.Ended.At.IsZero() || f.Live.Now.Sub(account.Ended.At) < brakingTime
}
