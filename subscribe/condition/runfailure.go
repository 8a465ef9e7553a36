package condition

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strings"

	"github.com/expr-lang/expr/file"
)

// runFailure is a failure of an evaluation that is already worded for people. Operations panic with
// one, which expr's machine turns into its error.
type runFailure struct{ message string }

// Error returns the message.
func (f *runFailure) Error() string { return f.message }

func failuref(format string, args ...any) error { return &runFailure{fmt.Sprintf(format, args...)} }

var (
	errNoTruth = errors.New("the condition did not return true or false")
	errNil     = failuref("a value is nil, as when `find`, `findIndex`, `first` or `get` finds no element; give it a default with `??`")
)

const maxFailureLength = 160 // characters; expr's messages can contain a whole string

// runError words what failed in expr's machine.
func runError(err error) error {
	if worded, ok := errors.AsType[*runFailure](err); ok {
		return worded
	}
	if worded, ok := errors.AsType[*noElements](err); ok {
		return worded
	}
	message := err.Error()
	if located, ok := errors.AsType[*file.Error](err); ok {
		message = located.Message
	}
	switch {
	case strings.Contains(message, "<nil>"), strings.Contains(message, "is nil"), strings.Contains(message, "zero Value"):
		return errNil
	case strings.HasPrefix(message, "invalid operation: int("), strings.HasPrefix(message, "invalid operation: float("):
		function, text, _ := strings.Cut(strings.TrimPrefix(message, "invalid operation: "), "(")
		return failuref("`%s` cannot convert %.*q to a number", function, maxFailureLength, strings.TrimSuffix(text, ")"))
	case strings.Contains(message, "divide by zero"):
		return failuref("%v", errDivision)
	case strings.Contains(message, "memory budget"):
		return failuref("the expression took too much memory")
	}
	return failuref("%s", plainWords(message))
}

var (
	failedConversion = regexp.MustCompile(`^interface conversion: interface \{\} is (.+), not (.+)`)
	failedListCall   = regexp.MustCompile(`^reflect: call of \S+ on (.+) Value`)
	failedLookup     = regexp.MustCompile(`^reflect.Value.MapIndex: value of type (.+) is not assignable to type string`)
	goWords          = strings.NewReplacer(
		"map[string]interface {}", "map", "map[interface {}][]interface {}", "map", "map[interface {}]interface {}", "map",
		"[]interface {}", "list", "[]float64", "list", "[]int", "list", "[]string", "list", "[]uint8", "bytes",
		"condition.plainMessage", "message", "float64", "float", "runtime error: ", "", "reflect: ", "")
)

// plainWords replaces Go's names in a message of expr, and shortens it.
func plainWords(message string) string {
	message = fmt.Sprintf("%.*s", maxFailureLength, message)
	message = failedConversion.ReplaceAllString(message, "a value has the type $1; expected $2")
	message = failedListCall.ReplaceAllString(message, "a value has the type $1; expected a list")
	message = failedLookup.ReplaceAllString(message, "a key has the type $1; expected a string")
	return goWords.Replace(message)
}

// mismatch returns the failure for a value of an unexpected type.
func mismatch(v any, expected string) error {
	if v == nil {
		return errNil
	}
	return failuref("a value has the type %s; expected %s", plainWords(fmt.Sprintf("%T", v)), expected)
}

func toNumber(v any) (float64, bool) {
	switch v := v.(type) {
	case float64:
		return v, true
	case int:
		return float64(v), true
	case byte:
		return float64(v), true
	}
	return 0, false
}

func asNumber(v any) (float64, error) {
	if number, ok := toNumber(v); ok {
		return number, nil
	}
	return 0, mismatch(v, "a number")
}

// asInteger also takes a whole floating-point number, such as gps.num_sats or a field of custom.
func asInteger(v any) (int, error) {
	if i, ok := v.(int); ok {
		return i, nil
	}
	number, err := asNumber(v)
	if err != nil {
		return 0, err
	}
	if number != math.Trunc(number) || math.Abs(number) > exact {
		return 0, failuref("a value is %g; expected an integer", number)
	}
	return int(number), nil
}

func asTruth(v any) (bool, error) {
	if truth, ok := v.(bool); ok {
		return truth, nil
	}
	return false, mismatch(v, "true or false")
}

func asText(v any) (string, error) {
	if text, ok := v.(string); ok {
		return text, nil
	}
	return "", mismatch(v, "a string")
}

// must ends an operation if there is an error.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func mustNumber(v any) float64 { return must(asNumber(v)) }

func mustInteger(v any) int { return must(asInteger(v)) }

// lengthOf returns the elements of a list, or the bytes of a string.
func lengthOf(v any) int {
	value := reflect.ValueOf(v)
	if value.Kind() != reflect.Slice && value.Kind() != reflect.String {
		panic(mismatch(v, "a list"))
	}
	return value.Len()
}

// isNaN also takes a part of a message.
func isNaN(v any) bool {
	if part, ok := v.(datum); ok {
		return part.isNumber() && math.IsNaN(part.number())
	}
	number, isFloat := v.(float64)
	return isFloat && math.IsNaN(number)
}
