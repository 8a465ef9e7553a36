package explain

import (
	"fmt"
	"slices"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots/why"
	"callboard/internal/problem"
)

const sendAgain = "Send the command again."

var stall = why.Reason{Code: why.Stall, Message: "it reports a stall", Remedy: "Check for an obstacle, and back away from it."}

func nameOf(s sender.Sender) string {
	if s.Name == "" {
		return "a client without a name"
	}
	return "client " + s.Name
}

// endReasons explains a robot without a motion.
func (f *Facts) endReasons() []why.Reason {
	account := &f.Live.Account
	switch account.Kind {
	case motion.Other:
		if f.IsReplayed {
			return []why.Reason{{Code: why.NoCommand, Message: "it is replayed, so it moves only as recorded, until the recording ends"}}
		}
		return []why.Reason{{Code: why.NoCommand, Message: "this broker has sent it no command", Remedy: fmt.Sprintf("For example: callboard send %s velocity 0.2 0 0 2", problem.ShellWord(f.Robot))}}
	case motion.Stop:
		ago := formatSeconds(f.Live.Now.Sub(account.Since).Seconds())
		stopped := why.Reason{Code: why.Stopped, Message: fmt.Sprintf("%s stopped it %s ago", nameOf(account.From), ago)}
		return append(f.rivalReasons(), stopped)
	}
	return []why.Reason{f.endingReason()}
}

// endingReason explains a motion that has ended without a command.
func (f *Facts) endingReason() why.Reason {
	account := &f.Live.Account
	what := "the velocity of " + nameOf(account.From)
	if account.Kind == motion.Goal {
		what = "the goal of " + nameOf(account.From)
	}
	ago := formatSeconds(f.Live.Now.Sub(account.Ended.At).Seconds()) + " ago"
	if account.Ended.IsReached {
		return why.Reason{Code: why.Ended, Message: fmt.Sprintf("it reached %s, which ended %s", what, ago)}
	}
	if account.Ended.WasPaused {
		message := fmt.Sprintf("%s was paused by %s %s, and ended before it could resume", what, nameRules(account.Ended.Rules), ago)
		return why.Reason{Code: why.EarlierLimit, Message: message, Remedy: "Send the command again once no limit forbids it."}
	}
	var cause string
	switch account.Ended.Reason {
	case motion.Requested:
		return why.Reason{Code: why.Stopped, Message: fmt.Sprintf("a client cancelled %s %s", what, ago)}
	case motion.Preempted, motion.BeforeGoal:
		return why.Reason{Code: why.Ended, Message: fmt.Sprintf("%s ended %s to make way for another command", what, ago)}
	case motion.Deadline:
		return why.Reason{Code: why.Expired, Message: fmt.Sprintf("%s expired %s", what, ago), Remedy: "Repeat the command, or give it a longer duration."}
	case motion.Timeout:
		return why.Reason{Code: why.Expired, Message: fmt.Sprintf("%s expired %s, by command_timeout", what, ago), Remedy: "Repeat the command, or give it a duration."}
	case motion.Limited, motion.Unknown:
		return why.Reason{Code: why.EarlierLimit, Message: fmt.Sprintf("a limit of %s ended %s %s", nameRules(account.Ended.Rules), what, ago), Remedy: "Send the command again once no limit forbids it."}
	case motion.Held:
		cause = "of a hold"
	case motion.Disconnect:
		cause = "that client disconnected"
	case motion.Lapsed:
		cause = "that client was blocked or unreachable for 3 s"
	case motion.Silence:
		cause = "the simulator's readings stopped"
	case motion.Reconnect:
		cause = "the connection to the robot was lost"
	case motion.Failure:
		return why.Reason{Code: why.Ended, Message: fmt.Sprintf("%s failed %s", what, ago), Remedy: "Its sender, or the broker's log, has the error."}
	default:
		cause = "of an automatic stop (" + string(account.Ended.Reason) + ")"
	}
	return why.Reason{Code: why.Ended, Message: fmt.Sprintf("%s ended %s because %s", what, ago, cause), Remedy: sendAgain}
}

func (f *Facts) rivalReasons() []why.Reason {
	account := &f.Live.Account
	if !account.IsFight {
		return nil
	}
	return []why.Reason{{
		Code:    why.OtherSender,
		Message: fmt.Sprintf("%s and %s keep replacing each other's commands", nameOf(account.From), nameOf(*account.Rival)),
		Remedy:  "End one of them.",
	}}
}

func (f *Facts) motorReasons() []why.Reason {
	if !f.Live.MotorsOff {
		return nil
	}
	return []why.Reason{{Code: why.MotorsOff, Message: "a client has switched its motors off", Remedy: fmt.Sprintf("callboard send %s motor_power on", problem.ShellWord(f.Robot))}}
}

// baseReasons explains a robot that was sent a motion, and does not show it.
func (f *Facts) baseReasons() []why.Reason {
	account := &f.Live.Account
	var known []why.Reason
	if f.Base != nil && f.Base.Stall { // first, because simulators ignore motor power
		known = append(known, stall)
	}
	known = append(known, f.motorReasons()...)
	if account.IsInDoubt {
		known = append(known, why.Reason{Code: why.Ended, Message: "it may have lost its command when its connection failed", Remedy: sendAgain})
	}
	known = slices.Concat(known, f.rivalReasons())
	sent := velocityOf(account.Sent)
	switch {
	case known != nil || f.WorldPaused:
		return known
	case f.Base == nil:
		return []why.Reason{{Code: why.Unknown, Message: "it has a command, but whether it follows that is not known"}}
	case account.Kind == motion.Velocity && account.Sent.IsOnlySideways():
		return []why.Reason{{Code: why.Sideways, Message: why.SidewaysMessage, Remedy: why.SidewaysRemedy}}
	case f.Live.Now.Sub(account.Since) < startTime:
		return []why.Reason{{Code: why.Starting, Message: "it has only just been sent a command"}}
	case account.Kind == motion.Goal:
		return []why.Reason{{Code: why.Unknown, Message: "the cause is not known; it was sent to a pose", Remedy: "It may have arrived. Otherwise, check that its motors are on and that its driver follows goals."}}
	}
	return []why.Reason{{
		Code:    why.Unknown,
		Message: fmt.Sprintf("the cause is not known; it was sent %s", sent),
		Remedy:  "Check that its motors are on, that its base can drive that way, and that no other program commands it.",
	}}
}
