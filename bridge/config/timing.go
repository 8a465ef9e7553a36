package config

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"

	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
)

// Timing holds the settings that declare how a device or topic reports.
type Timing struct {
	Events *bool    `json:"events,omitempty"` // true: it reports only changes; false: it is a stream
	Period *float64 `json:"period,omitempty"` // s between the readings of a stream
	Clock  string   `json:"clock,omitempty"`  // player.ServerClock or player.OwnClock
}

// with lets either of events and period replace both.
func (t Timing) with(over Timing) Timing {
	if over.Events != nil || over.Period != nil {
		t.Events = over.Events
		t.Period = over.Period
	}
	t.Clock = cmp.Or(over.Clock, t.Clock)
	return t
}

func (t Timing) declaration() player.Declaration {
	declared := player.Declaration{Clock: t.Clock}
	if t.Period != nil {
		declared.Period = *t.Period
	} else if t.Events != nil {
		declared.Events = *t.Events
		declared.Stream = !*t.Events
	}
	return declared
}

// topicTiming returns a topic's settings. Those under its absolute name take precedence.
func (r Robot) topicTiming(topic *player.Topic) Timing {
	return r.Topics[topic.Relative()].with(r.Topics[player.ResolveTopic("", topic.Name)])
}

func mergeTopics(base, over map[string]Timing) map[string]Timing {
	if len(over) == 0 {
		return base
	}
	merged := maps.Clone(over)
	for name, timing := range base {
		merged[name] = timing.with(over[name])
	}
	return merged
}

func (t *table) timing() (timing Timing) {
	var events bool
	t.boolean("events", &events)
	if t.keys["events"] != nil {
		timing.Events = &events
	}
	period := float64(minTimeout) // so that a wrong type is only one problem
	t.seconds("period", &period)
	if t.keys["period"] != nil {
		timing.Period = &period
	}
	t.text("clock", &timing.Clock)
	return timing
}

func (k *checks) timing(key string, t Timing) {
	if t.Period != nil {
		k.between(key+".period", *t.Period, minTimeout, maxTimeout, "s")
	}
	if t.Period != nil && t.Events != nil && *t.Events {
		k.say(key+".period", "declares a stream, but events is true; expected only one of them")
	}
	if t.Clock != "" && t.Clock != player.ServerClock && t.Clock != player.OwnClock {
		k.say(key+".clock", fmt.Sprintf(`is %q; expected "server" or "own"`, problem.Short(t.Clock)))
	}
}

var declaredTopicName = regexp.MustCompile(`^/?[^/\s*?\[]+(/[^/\s*?\[]+)*$`)

func (k *checks) topicTimings(key string, topics map[string]Timing) {
	for _, name := range sorting.Keys(topics) {
		if !declaredTopicName.MatchString(name) {
			k.say(join(key, name), fmt.Sprintf(`%q is not a topic; expected a name such as lift or "/doors/front"`, problem.Short(name)))
		}
		k.timing(join(key, name), topics[name])
	}
}
