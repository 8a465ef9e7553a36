package explain

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"callboard/bridge/robots/why"
	"callboard/subscribe"
)

// Rule is the state of one rule on a robot.
type Rule struct {
	Name      string
	Holds     bool
	Lack      string  // the input that it lacks; "": it is not blind
	For       float64 // s for which its condition must be true
	IsPrivate bool    // its bounds must not be shown
	Seconds   float64 // for which it has been clear, active or blind

	Latches     bool
	LacksDevice bool // Lack is a device that the robot does not have

	Components string // describes the diagnostic components that keep it active
	Remedy     string // for Lack or Components; "": none beyond the usual one
}

// Condition words the explanation of a condition.
func Condition(robot string, x subscribe.Explanation) why.Answer {
	a := why.Answer{Robot: robot, Summary: why.ValueText(x.Value), Value: x.Value, Reasons: []why.Reason{}, Terms: TermsOf(Rule{}, x), Warnings: x.Warnings}
	for _, term := range a.Terms {
		if x.Value == nil && term.Value == nil {
			a.Reasons = append(a.Reasons, why.Reason{Code: why.Blind, Message: term.Lack})
		}
	}
	for _, lack := range x.OffClock {
		a.Reasons = append(a.Reasons, why.Reason{Code: why.Blind, Message: lack.String()})
	}
	switch {
	case len(a.Reasons) > 0 && x.Value != nil:
		a.Summary += ", but blind: " + a.Reasons[0].Message
	case len(a.Reasons) > 0:
		a.Summary += ": " + a.Reasons[0].Message
	}
	return a
}

// RuleState words the state of a rule, which the robot core has decided, and its terms.
func RuleState(robot string, rule Rule, x subscribe.Explanation) why.Answer {
	a := why.Answer{Robot: robot, Value: &rule.Holds, Reasons: []why.Reason{}, Terms: TermsOf(rule, x), Warnings: x.Warnings}
	state := "clear"
	switch {
	case rule.Lack != "":
		state = "blind"
		a.Value = nil
		a.Reasons = append(a.Reasons, why.Reason{Code: why.Blind, Rule: rule.Name, Message: rule.Lack, Remedy: rule.Remedy})
	case rule.Holds:
		state = "active"
		if rule.Components != "" {
			a.Reasons = append(a.Reasons, why.Reason{Code: why.Limit, Rule: rule.Name, Message: rule.Components, Remedy: rule.Remedy})
		}
	case rule.For > 0 && x.Value != nil && *x.Value:
		message := fmt.Sprintf("its condition has not been true for %s s yet", formatNumber(rule.For))
		a.Reasons = append(a.Reasons, why.Reason{Code: why.Waiting, Rule: rule.Name, Message: message})
	}
	a.Summary = fmt.Sprintf("rule %q is %s on %s (for %s)", rule.Name, state, robot, formatSeconds(rule.Seconds))
	if len(a.Reasons) > 0 {
		a.Summary += ": " + a.Reasons[0].Message
	}
	a.Summary += "."
	return a
}

// TermsOf words the terms of a rule, or with the zero Rule of a condition.
func TermsOf(rule Rule, x subscribe.Explanation) []why.Term {
	terms := []why.Term{}
	for _, t := range x.Terms {
		if rule.Lack != "" && t.Lack.Cause != "" { // the rule does not trust a value from partial inputs
			t.Value = nil
			t.Operands = nil
		}
		term := why.Term{Text: t.Text, Value: t.Value, Device: t.Device, Lack: lackOf(t), Rule: rule.Name}
		if t.Device != "" {
			term.Age = &t.Age
		}
		for _, operand := range t.Operands {
			value := json.RawMessage(operand.JSON)
			if !json.Valid(value) { // a number that is not finite
				value = json.RawMessage("null")
			}
			term.Operands = append(term.Operands, why.Operand{Text: operand.Text, Value: value})
		}
		term.Detail = detailOf(t)
		terms = append(terms, term)
	}
	return terms
}

func lackOf(t subscribe.Term) string {
	if t.NeedsSubscriber {
		return "it has a value only while a client subscribes to this condition, as watch does"
	}
	return t.Lack.String()
}

func detailOf(t subscribe.Term) string {
	var parts []string
	for _, operand := range t.Operands {
		if len(t.Operands) > 1 {
			parts = append(parts, operand.Text+" = "+formatValue(operand.JSON))
		} else {
			parts = append(parts, formatValue(operand.JSON))
		}
	}
	if t.Device != "" && t.Value != nil {
		parts = append(parts, fmt.Sprintf("from %s, %.2f s ago", t.Device, t.Age))
	}
	if t.Lack.Cause != "" {
		parts = append(parts, lackOf(t))
	}
	return strings.Join(parts, ", ")
}

func formatValue(value string) string {
	if number, err := strconv.ParseFloat(value, 64); err == nil {
		return formatNumber(number)
	}
	return value
}
