package condition

import (
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/expr-lang/expr/vm/runtime"
)

// An empty list can be an answer, as in "no range is below 1 m", or a lack of readings. Only filter
// gives the former, and it marks it by returning emptied.

// emptied is the list that is empty as an answer. Its capacity gives it an address of its own.
var emptied = make([]any, 0, 1)

// noElements is the failure of a term whose list or message lacks the values that it needs. Like a
// missing reading, it leaves only that term unknown.
type noElements struct{ message string }

// Error returns the message.
func (f *noElements) Error() string { return f.message }

func noElementsf(format string, args ...any) error { return &noElements{fmt.Sprintf(format, args...)} }

func isEmptied(v any) bool {
	list, isList := v.([]any)
	return isList && len(list) == 0 && cap(list) > 0 && &list[:1][0] == &emptied[:1][0]
}

func isEmptyList(v any) bool {
	list := reflect.ValueOf(v)
	return list.Kind() == reflect.Slice && list.Len() == 0
}

// lacksReadings reports whether a value is an empty list that is no answer.
func lacksReadings(v any) bool { return isEmptyList(v) && !isEmptied(v) }

// keepEmptied returns the result of a function, which stays marked if it was made of marked lists.
func keepEmptied(result any, args []any) any {
	if slices.ContainsFunc(args, isEmptied) && isEmptyList(result) && !slices.ContainsFunc(args, lacksReadings) {
		return emptied
	}
	return result
}

// runMapped takes a list and what a loop has made of it, which stays marked.
func runMapped(_ *machine, args []any) any { return keepEmptied(args[1], args[:1]) }

// runFiltered marks what filter has made of a list, if that had a valid element.
func runFiltered(m *machine, args []any) any {
	source := reflect.ValueOf(args[0])
	result := args[1]
	for i := 0; isEmptyList(result) && i < source.Len(); i++ {
		if !isNaN(source.Index(i).Interface()) {
			return emptied
		}
	}
	return runMapped(m, args)
}

// aggregate implements mean, median, min and max, which have a value for an emptied list.
func aggregate(name string, ofEmptied float64) implementation {
	call := builtinCall(name)
	isExtreme := math.IsInf(ofEmptied, 0)
	return implementation{call: func(m *machine, args []any) any {
		if name == "median" {
			m.chargeCopying(args...)
		} else {
			m.chargeReading(args...)
		}
		if holdsOnly(args, isEmptied) {
			return ofEmptied
		}
		if slices.ContainsFunc(args, lacksReadings) || holdsOnly(args, isEmptyList) {
			panic(noElementsf("`%s` got an empty list; test its `len` first", name))
		}
		if isExtreme && holdsNaN(args) {
			m.chargeCopying(args...)
			args = []any{withoutNaN(args)}
		}
		if list, isFloats := args[0].([]float64); isExtreme && isFloats && len(args) == 1 {
			return extremeOf(list, name == "max")
		}
		return call(m, args)
	}}
}

// holdsOnly reports whether a value passes a test, or is a list that holds nothing but such values.
func holdsOnly(v any, test func(any) bool) bool {
	list, _ := v.([]any)
	if len(list) == 0 {
		return test(v)
	}
	return !slices.ContainsFunc(list, func(element any) bool { return !holdsOnly(element, test) })
}

// holdsNaN reports whether a value is NaN, or a list with one at any depth.
func holdsNaN(v any) bool {
	switch list := v.(type) {
	case []any:
		return slices.ContainsFunc(list, holdsNaN)
	case []float64:
		return slices.ContainsFunc(list, math.IsNaN)
	}
	return isNaN(v)
}

// withoutNaN returns the other values of nested lists, or else one NaN. In expr's min and max, a NaN
// that comes first hides the rest of its list.
func withoutNaN(lists []any) []any {
	values := slices.DeleteFunc(appendLeaves(nil, lists), isNaN)
	if len(values) == 0 {
		return []any{math.NaN()}
	}
	return values
}

func appendLeaves(leaves []any, v any) []any {
	list := reflect.ValueOf(v)
	if list.Kind() != reflect.Slice {
		return append(leaves, v)
	}
	for i := range list.Len() {
		leaves = appendLeaves(leaves, list.Index(i).Interface())
	}
	return leaves
}

// runSlice takes a list or string, a start and an optional end.
func runSlice(_ *machine, args []any) any {
	length := lengthOf(args[0])
	from := mustInteger(args[1])
	to := length
	startsBeyond := from > 0 && from >= length
	endsBefore := false
	if len(args) == 3 {
		to = mustInteger(args[2])
		isAnswer := from <= 0 && isEmptied(args[0])
		startsBeyond = from >= length && (to > from || to < 0) && !isAnswer
		endsBefore = to < 0 && to <= -length && (from < to || from >= 0) && !isAnswer
	}
	if _, isText := args[0].(string); !isText && (startsBeyond || endsBefore) {
		panic(noElementsf("the slice from %d is wholly beyond its list of %d elements", from, length))
	}
	return runtime.Slice(args[0], from, to)
}
