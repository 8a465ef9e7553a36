package config

import (
	"fmt"
	"math"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/internal/problem"
)

// Limit bounds a robot's velocity while its rule holds. A nil field bounds nothing, unless
// Computed has an expression for it.
type Limit struct {
	Forward  *float64 `json:"forward,omitempty"`  // m/s
	Backward *float64 `json:"backward,omitempty"` // m/s
	Sideways *float64 `json:"sideways,omitempty"` // m/s
	Speed    *float64 `json:"speed,omitempty"`    // m/s
	Turn     *float64 `json:"turn,omitempty"`     // rad/s

	Computed Computed `json:"-"`
}

// Computed has the bounds of a Limit that are expressions.
type Computed struct {
	Forward  string `json:"forward,omitempty"`
	Backward string `json:"backward,omitempty"`
	Sideways string `json:"sideways,omitempty"`
	Speed    string `json:"speed,omitempty"`
	Turn     string `json:"turn,omitempty"`
}

// What a Limit does to goals.
const (
	GoalsEnd   = "end"
	GoalsPause = "pause"
)

// bound is one key of a Limit.
type bound struct {
	key, unit  string
	value      **float64
	expression *string
}

func (l *Limit) bounds() []bound {
	if l == nil {
		return nil
	}
	return []bound{
		{"forward", "m/s", &l.Forward, &l.Computed.Forward},
		{"backward", "m/s", &l.Backward, &l.Computed.Backward},
		{"sideways", "m/s", &l.Sideways, &l.Computed.Sideways},
		{"speed", "m/s", &l.Speed, &l.Computed.Speed},
		{"turn", "rad/s", &l.Turn, &l.Computed.Turn},
	}
}

func (l *Limit) expressions() (all []string) {
	for _, b := range l.bounds() {
		if *b.expression != "" {
			all = append(all, *b.expression)
		}
	}
	return all
}

func (l *Limit) velocity() *judge.Velocity {
	if l == nil {
		return nil
	}
	quantity := func(value *float64, expression string) judge.Quantity {
		if value == nil {
			return judge.Quantity{Value: math.Inf(1), Expression: expression}
		}
		return judge.Quantity{Value: *value, Expression: expression}
	}
	return &judge.Velocity{
		Forward:  quantity(l.Forward, l.Computed.Forward),
		Backward: quantity(l.Backward, l.Computed.Backward),
		Sideways: quantity(l.Sideways, l.Computed.Sideways),
		Speed:    quantity(l.Speed, l.Computed.Speed),
		Turn:     quantity(l.Turn, l.Computed.Turn),
	}
}

// Evaluate returns the limit with numbers in place of its expressions. +Inf bounds nothing.
func (l Limit) Evaluate(valueOf func(expression string) float64) Limit {
	for _, b := range l.bounds() {
		if *b.expression == "" {
			continue
		}
		*b.value = nil
		if value := valueOf(*b.expression); !math.IsInf(value, 1) {
			*b.value = &value
		}
	}
	l.Computed = Computed{}
	return l
}

// String returns the bounds as a configuration states them, such as "forward = 0".
func (l Limit) String() string {
	var parts []string
	for _, b := range l.bounds() {
		if *b.expression != "" {
			parts = append(parts, fmt.Sprintf("%s = %q", b.key, *b.expression))
		} else if *b.value != nil {
			parts = append(parts, fmt.Sprintf("%s = %g", b.key, **b.value))
		}
	}
	return strings.Join(parts, ", ")
}

func (t *table) limit() *Limit {
	l := &Limit{}
	for _, b := range l.bounds() {
		v, path, present := t.get(b.key)
		if !present {
			continue
		}
		if text, _ := v.(string); text != "" {
			*b.expression = text
			continue
		}
		number, isNumber := asFloat(v)
		if !isNumber {
			t.wrong(path, v, "a number, or an expression in quotes")
		}
		*b.value = &number
	}
	return l
}

// restriction checks the keys that say how a rule restricts a robot.
func (k *checks) restriction(key string, r Rule) {
	k.limitOption(key+".blind", r, r.Blind, BlindApply, BlindIgnore)
	k.limitOption(key+".goals", r, r.Goals, GoalsEnd, GoalsPause)
	if r.Limit != nil && *r.Limit == (Limit{}) {
		k.say(key+".limit", "limits nothing; expected any of forward, backward, sideways, speed and turn")
	}
	for _, b := range r.Limit.bounds() {
		if *b.value != nil {
			k.between(key+".limit."+b.key, **b.value, 0, maxLimit, b.unit)
		}
	}
}

func (k *checks) limitOption(key string, r Rule, value, standard, other string) {
	switch {
	case value == "":
	case value != standard && value != other:
		k.say(key, fmt.Sprintf("is %q; expected %q or %q", problem.Short(value), standard, other))
	case !r.Restricts():
		k.say(key, "applies only to a limit or a latch; expected one of them, or leave the key out")
	}
}

// suggestTurn warns of limits that look like a full stop but are none.
func (k *checks) suggestTurn() {
	for i, r := range k.c.Rules {
		l := r.Limit
		stops := l != nil && l.Speed != nil && *l.Speed == 0
		if stops && l.Turn == nil && l.Computed.Turn == "" {
			k.warn(element("rule", i)+".limit.speed", "is 0, but the robot can still turn on the spot; to stop that too, add turn = 0")
		}
	}
}
