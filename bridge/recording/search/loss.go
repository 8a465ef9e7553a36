package search

import (
	"slices"
	"strings"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
	"callboard/internal/sorting"
	"callboard/subscribe"
)

// trialLosses are the losses of the files of one trial.
type trialLosses struct {
	recording.Losses
	names map[string]string // of robots in the search, by their recorded name
}

// nameOf returns the name of a loss's robot in the search. If a file's only robot has been
// renamed, that name does not stand for those that never answered.
func (t *trialLosses) nameOf(loss recording.Loss) string {
	name := t.names[loss.Robot]
	for recorded, other := range t.names {
		if loss.NeverAnswered && other == name && recorded != loss.Robot {
			return loss.Robot
		}
	}
	return name
}

// noteLoss takes a record of the robot that the search calls name.
func (t *trial) noteLoss(group int, name string, rec *recording.Record) {
	if rec.Kind != recording.Up && rec.Kind != recording.Lost {
		return
	}
	if t.losses[group] == nil {
		t.losses[group] = &trialLosses{names: map[string]string{}}
	}
	t.losses[group].Add(rec)
	t.losses[group].names[rec.Robot] = name
}

func (t *trial) allLosses() (all []recording.Loss) {
	for _, group := range sorting.Keys(t.losses) {
		for _, loss := range t.losses[group].All() {
			loss.Robot = t.losses[group].nameOf(loss)
			all = append(all, loss)
		}
	}
	return all
}

// RefuseLosses makes an unbroken rule an error if it selects a robot of one of the losses.
func RefuseLosses(verdict *judge.Verdict, losses []recording.Loss) {
	for i := range verdict.Rules {
		rule := &verdict.Rules[i]
		selected := slices.DeleteFunc(slices.Clone(losses), func(loss recording.Loss) bool { return !subscribe.MatchesAny(rule.Rule.Robots, loss.Robot) })
		if len(selected) == 0 || len(rule.Failures) > 0 || rule.Outcome == judge.Skip {
			continue
		}
		if rule.Reason != "" {
			rule.Reason += "; "
		}
		rule.Outcome = judge.Error
		rule.Reason += "the recording is incomplete: " + strings.Join(recording.DescribeLosses(selected), "; ") + "; use query --allow-damaged to judge the recorded part"
	}
}
