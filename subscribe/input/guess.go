package input

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"callboard/player"
)

// guess keeps the text of Input.Guess, which is asked for with each reading.
type guess struct {
	topic    *player.Topic
	setting  string
	isStream bool
	period   float64
}

func (in *Input) isOdometry() bool { return in.isPosition && !in.Published }

// isGuessed reports whether neither a declaration nor the input's kind or type says how it reports.
func (in *Input) isGuessed() bool {
	hasDefault := in.Ranges || in.isOdometry() || in.isEventTopic
	return !hasDefault && !in.Declared.Events && !in.Declared.IsStream()
}

// Guess returns the robot setting that would declare what IsStream only guesses, such as
// `topic.lift.period = 0.1`. It returns "" if that is no guess.
func (in *Input) Guess() string {
	if !in.heard || !in.isGuessed() {
		return ""
	}
	g := &in.guess
	if g.setting != "" && g.isStream == in.IsStream() && g.period == in.habit.Period {
		return g.setting
	}
	g.isStream = in.IsStream()
	g.period = in.habit.Period
	if period := max(g.period, in.leastPeriod); g.isStream && period > 0 {
		rounded := max(burstGap, math.Round(period*100)/100)
		g.setting = in.SettingsKey() + ".period = " + strconv.FormatFloat(rounded, 'f', -1, 64)
	} else {
		g.setting = in.SettingsKey() + ".events = " + strconv.FormatBool(!g.isStream)
	}
	return g.setting
}

// RuleGuess is Guess for a rule on the input's own robot. Such a rule expects an undeclared Player
// device or position to keep sending, which matters only once it has stopped.
func (r *Record) RuleGuess(in *Input, need Need) string {
	setting := in.Guess()
	if setting == "" || r.acceptsRest(in) {
		return setting
	}
	if expiry := r.Expiry(in, need); expiry.Current() || expiry.Fault != Silent {
		return ""
	}
	if !in.IsStream() {
		return in.SettingsKey() + ".events = false"
	}
	return setting
}

// SettingsKey returns the TOML key of the input in its robot's settings, such as `device."laser:0"`.
func (in *Input) SettingsKey() string {
	topic := in.guess.topic
	if topic == nil {
		return "device." + strconv.Quote(in.Name)
	}
	name := cmp.Or(topic.Relative(), topic.Name)
	if strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
		name = strconv.Quote(name)
	}
	return "topic." + name
}
