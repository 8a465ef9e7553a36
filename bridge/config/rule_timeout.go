package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// The range of a timeout, in s.
const (
	minTimeout = 0.001
	maxTimeout = 3600
)

// timeout reads a rule's timeout: a number, or a table of them by input.
func (t *table) timeout(r *Rule) {
	if _, byInput := t.keys["timeout"].(map[string]any); !byInput {
		t.seconds("timeout", &r.Timeout)
		if t.isZero("timeout") {
			t.r.problem(join(t.path, "timeout"), proximityRange, 0)
		}
		return
	}
	t.sub("timeout", func(t *table) {
		r.Timeouts = map[string]float64{}
		for _, name := range sorting.Keys(t.keys) {
			seconds := float64(minTimeout) // so that a wrong type is only one problem
			t.seconds(name, &seconds)
			r.Timeouts[name] = seconds
		}
	})
}

func (k *checks) timeouts(key string, r Rule) {
	if r.Timeout != 0 {
		k.between(key, r.Timeout, minTimeout, maxTimeout, "s")
	}
	for _, name := range sorting.Keys(r.Timeouts) {
		k.between(join(key, name), r.Timeouts[name], minTimeout, maxTimeout, "s")
	}
}

// timeoutInputs checks a rule's timeouts against the kinds of readings and the topics that it needs.
func (k *checks) timeoutInputs(key string, r Rule, inputs []view.Kind, topics []string) {
	k.slowStreams(key, r, inputs, topics)
	var names []string
	for _, kind := range inputs {
		names = append(names, kind.String())
	}
	for _, topic := range topics {
		names = append(names, strconv.Quote(topic))
	}
	if r.Timeout != 0 && len(names) > 1 {
		k.warn(key, fmt.Sprintf("covers each of the rule's inputs (%s) that is not declared with events = true; name those that should time out, as in timeout = { NAME = %g }", strings.Join(names, ", "), r.Timeout))
	}
	for _, name := range sorting.Keys(r.Timeouts) {
		switch {
		case slices.Contains(topics, name), name == view.KindTopic.String() && len(topics) > 0:
		case len(names) == 0:
			k.say(join(key, name), "is not an input of the rule, which reads none; expected timeout to be a number")
		case !slices.ContainsFunc(inputs, func(kind view.Kind) bool { return namesInput(name, kind) }):
			k.say(join(key, name), fmt.Sprintf("%q is not an input of the rule; expected %s, or one such device", problem.Short(name), strings.Join(names, " or ")))
		}
	}
}

// slowStreams warns of each declared period that a rule's timeout does not cover, on the robots that
// the rule selects or names.
func (k *checks) slowStreams(key string, r Rule, inputs []view.Kind, topics []string) {
	for _, robot := range sorting.Keys(k.c.Robots) {
		isNamed := strings.Contains(r.When, `"`+robot+`"`) || strings.Contains(r.When, "'"+robot+"'")
		if !isNamed && !subscribe.MatchesAny(r.Robots, robot) {
			continue
		}
		check := func(input string, kind view.Kind, period *float64) {
			interf, _, _ := strings.Cut(input, ":")
			timeout := cmp.Or(r.Timeouts[input], r.Timeouts[interf], r.Timeouts[kind.String()], r.Timeout)
			if period != nil && timeout > 0 && *period > timeout {
				k.warn(key, fmt.Sprintf("is %g s, but %s of %s has a period of %g s, so the rule is blind between its readings; expected a timeout above the period", timeout, input, robot, *period))
			}
		}
		settings := k.c.Robots[robot]
		for _, device := range sorting.Keys(settings.Devices) {
			if i := slices.IndexFunc(inputs, func(kind view.Kind) bool { return namesInput(device, kind) }); i >= 0 {
				check(device, inputs[i], settings.Devices[device].Period)
			}
		}
		for _, topic := range topics {
			check(topic, view.KindTopic, settings.Topics[topic].Period)
		}
	}
}

// namesInput reports whether a name is a kind, or one of its interfaces or devices.
func namesInput(name string, kind view.Kind) bool {
	if name == kind.String() {
		return true
	}
	prefix, _, _ := strings.Cut(name, ":")
	interf, known := player.ParseInterface(prefix)
	isPattern := strings.ContainsAny(name, `*?[\`)
	return known && !isPattern && deviceProblem(name) == "" && slices.Contains(kind.Interfaces(), interf)
}
