package callboard

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"callboard/subscribe/protocol"
)

// The compiler refuses unknown options. These checks refuse the wrong values that
// their types allow, before anything is sent.

func badOption(format string, args ...any) error {
	return &Error{Code: protocol.BadMessage, Message: fmt.Sprintf(format, args...)}
}

// invalidOption returns the error that a broker would send, or nil if invalid is nil.
func invalidOption(invalid *protocol.Invalid) error {
	if invalid == nil {
		return nil
	}
	return &Error{ID: invalid.ID, Code: invalid.Code, Message: invalid.Error()}
}

func checkCommand(c Command) error {
	const maxTTL = float64(math.MaxInt64 / time.Second)
	if !(c.TTL >= 0 && c.TTL <= maxTTL) {
		return badOption("command: ttl is %g; expected a number of seconds from 0 to %.0f", c.TTL, maxTTL)
	}
	return checkStepCommand(StepCommand{Index: c.Index, Args: c.Args})
}

func checkStepCommand(c StepCommand) error {
	if c.Index != nil && (*c.Index < 0 || *c.Index > math.MaxUint16) {
		return badOption("command: index is %d; expected a whole number from 0 to 65535", *c.Index)
	}
	for i, arg := range c.Args {
		if d, is := arg.(time.Duration); is { // JSON would make 1s a billion seconds
			return badOption("command: args[%d] is the time.Duration %v; expected seconds, such as its Seconds()", i, d)
		}
		if !isScalar(arg) {
			return badOption("command: args[%d] is %.40s; expected a finite number, a string, true or false", i, fmt.Sprint(arg))
		}
	}
	return nil
}

// isScalar reports whether v is a number, string or boolean in JSON.
func isScalar(v any) bool {
	if f, is := v.(float64); is {
		return !math.IsNaN(f) && !math.IsInf(f, 0)
	}
	text, err := json.Marshal(v)
	return err == nil && text[0] != 'n' && text[0] != '[' && text[0] != '{'
}

// checkLimits refuses negative limits. Zero selects the default.
func (c Config) checkLimits() error {
	for _, limit := range []struct {
		name     string
		negative bool
	}{
		{"ConnectTimeout", c.ConnectTimeout < 0}, {"BackoffMin", c.BackoffMin < 0}, {"BackoffMax", c.BackoffMax < 0},
		{"AckCount", c.AckCount < 0}, {"AckBytes", c.AckBytes < 0}, {"AckDelay", c.AckDelay < 0},
		{"QueueCount", c.QueueCount < 0}, {"QueueBytes", c.QueueBytes < 0}, {"BatchCount", c.BatchCount < 0},
	} {
		if limit.negative {
			return fmt.Errorf("callboard: Config.%s is negative; expected a positive value, or 0 for the default", limit.name)
		}
	}
	return nil
}
