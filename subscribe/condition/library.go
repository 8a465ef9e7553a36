package condition

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/expr-lang/expr/builtin"
)

// The functions of expr's own library. expr evaluates them; a row adds their types, and their cost
// in steps.

func listFunctions() []Function {
	loop := implementation{isLoop: true}
	search := implementation{isLoop: true, mayBeNil: true}
	pick := implementation{isCheap: true, mayBeNil: true}
	return []Function{
		{"any", "list, predicate", "true if the predicate holds for at least one element `#`, whose index is `#index`", onlyArguments, predicateTo(Bool), loop},
		{"all", "list, predicate", "true if the predicate holds for every element", onlyArguments, predicateTo(Bool), loop},
		{"none", "list, predicate", "true if the predicate holds for no element", onlyArguments, predicateTo(Bool), loop},
		{"one", "list, predicate", "true if the predicate holds for exactly one element", onlyArguments, predicateTo(Bool), loop},
		{"count", "list, predicate", "the number of elements that match the predicate; without one, that are true", onlyArguments, checkCount, loop},
		{"filter", "list, predicate", "the elements that match the predicate", onlyArguments, checkFilter, loop},
		{"find", "list, predicate", "the first element that matches, or nil", onlyArguments, checkFind, search},
		{"findLast", "list, predicate", "the last element that matches, or nil", onlyArguments, checkFind, search},
		{"findIndex", "list, predicate", "the index of the first element that matches, or nil", onlyArguments, predicateTo(Int), search},
		{"findLastIndex", "list, predicate", "the index of the last element that matches, or nil", onlyArguments, predicateTo(Int), search},
		{"map", "list, expression", "the expression's value for each element", onlyArguments, checkMap, loop},
		{"reduce", "list, expression, start", "the expression's last value, where `#acc` is its previous one. Without start, `#acc` begins as the first element", onlyArguments, checkReduce, loop},
		{"groupBy", "list, expression", "a map from each value of the expression to its elements", onlyArguments, checkGroupBy, loop},
		{"sortBy", "list, expression, order", `the elements in the order of the expression's values; the optional order is "asc" or "desc"`, onlyArguments, checkSortBy, loop},
		{"sum", "list", "the sum of the elements, or of an optional second argument evaluated for each", onlyArguments, checkSum, loop},
		{"mean", "list", "the mean", onlyArguments, checkAverage, aggregate("mean", math.NaN())},
		{"median", "list", "the median", onlyArguments, checkAverage, aggregate("median", math.NaN())},
		{"min", "list or numbers", "the smallest value", onlyArguments, checkExtreme, aggregate("min", math.Inf(1))},
		{"max", "list or numbers", "the largest value", onlyArguments, checkExtreme, aggregate("max", math.Inf(-1))},
		{"len", "list or string", "the number of elements or characters", onlyArguments, checkLen, implementation{call: runLen, isCheap: true}},
		{"first", "list", "the first element, or nil", onlyArguments, checkEnd, pick},
		{"last", "list", "the last element, or nil", onlyArguments, checkEnd, pick},
		{"get", "list or map, index", "an element, or nil if there is none", onlyArguments, checkGet, pick},
		{"take", "list, n", "the first n elements", onlyArguments, checkSelection(Int), implementation{call: runTake, isCheap: true}},
		{"reverse", "list", "the elements in reverse order", onlyArguments, checkSelection(), copying("reverse", nil)},
		{"sort", "list, order", `the elements in order; the optional order is "asc" or "desc"`, onlyArguments, checkSort, implementation{call: runSort}},
		{"uniq", "list", "the elements without repetitions", onlyArguments, checkUniq, copying("uniq", uniqSteps)},
		{"concat", "list, list, …", "the elements of all lists", onlyArguments, checkConcat, copying("concat", nil)},
		{"flatten", "list", "the elements of a list of lists", onlyArguments, checkFlatten, copying("flatten", nil)},
	}
}

func numberFunctions() []Function {
	cheap := implementation{isCheap: true}
	twoIntegers := takes(Int, 2, Int, Int)
	return []Function{
		{"abs", "a", "the absolute value", onlyArguments, checkAbs, cheap},
		{"floor", "a", "rounds down", onlyArguments, numbersTo(1, Float), cheap},
		{"ceil", "a", "rounds up", onlyArguments, numbersTo(1, Float), cheap},
		{"round", "a", "rounds to the nearest integer", onlyArguments, numbersTo(1, Float), cheap},
		{"bitand", "i, j", "the bits that are set in both integers", onlyArguments, twoIntegers, ofIntegers("bitand")},
		{"bitor", "i, j", "the bits that are set in either", onlyArguments, twoIntegers, ofIntegers("bitor")},
		{"bitxor", "i, j", "the bits that are set in exactly one", onlyArguments, twoIntegers, ofIntegers("bitxor")},
		{"bitnand", "i, j", "the bits of i that are not set in j", onlyArguments, twoIntegers, ofIntegers("bitnand")},
		{"bitnot", "i", "inverts each bit", onlyArguments, takes(Int, 1, Int), ofIntegers("bitnot")},
		{"bitshl", "i, n", "shifts left by n bits", onlyArguments, twoIntegers, ofIntegers("bitshl")},
		{"bitshr", "i, n", "shifts right, keeping the sign", onlyArguments, twoIntegers, ofIntegers("bitshr")},
		{"bitushr", "i, n", "shifts right, filling with zeros", onlyArguments, twoIntegers, ofIntegers("bitushr")},
	}
}

func textFunctions() []Function {
	return []Function{
		{"lower", "text", "converts to lower case", onlyArguments, takes(String, 1, String), copying("lower", nil)},
		{"upper", "text", "converts to upper case", onlyArguments, takes(String, 1, String), copying("upper", nil)},
		{"trim", "text, characters", "removes white space, or the optional characters, from both ends", onlyArguments, takes(String, 1, String, String), copying("trim", trimSteps)},
		{"trimPrefix", "text, prefix", "removes the prefix if the string has it", onlyArguments, takes(String, 1, String, String), scanning("trimPrefix")},
		{"trimSuffix", "text, suffix", "removes the suffix if the string has it", onlyArguments, takes(String, 1, String, String), scanning("trimSuffix")},
		{"hasPrefix", "text, prefix", "true if the string starts with the prefix", onlyArguments, takes(Bool, 2, String, String), scanning("hasPrefix")},
		{"hasSuffix", "text, suffix", "true if the string ends with the suffix", onlyArguments, takes(Bool, 2, String, String), scanning("hasSuffix")},
		{"indexOf", "text, part", "the offset in bytes of the part's first occurrence, or -1", onlyArguments, takes(Int, 2, String, String), scanning("indexOf")},
		{"lastIndexOf", "text, part", "the offset of its last occurrence, or -1", onlyArguments, takes(Int, 2, String, String), scanning("lastIndexOf")},
		{"split", "text, separator, n", "the strings between the separators; at most n, if it is given", onlyArguments, takes(Texts, 2, String, String, Int), copying("split", nil)},
		{"splitAfter", "text, separator, n", "like split, but each string keeps its separator", onlyArguments, takes(Texts, 2, String, String, Int), copying("splitAfter", nil)},
		{"join", "list, separator", "joins strings, with an optional separator", onlyArguments, takes(String, 1, Texts, String), copying("join", joinSteps)},
		{"replace", "text, old, new, n", "replaces each occurrence of old, or the first n", onlyArguments, takes(String, 3, String, String, String, Int), copying("replace", replaceSteps)},
		{"repeat", "text, n", "the string n times", onlyArguments, takes(String, 2, String, Int), copying("repeat", repeatSteps)},
	}
}

// valueFunctions convert values, and take maps apart.
func valueFunctions() []Function {
	return []Function{
		{"int", "a", "truncates toward zero, or parses a string", onlyArguments, checkConvert(Int), converting("int")},
		{"float", "a", "converts to a floating-point number, or parses a string", onlyArguments, checkConvert(Float), converting("float")},
		{"string", "a", "converts to a string", onlyArguments, takes(String, 1, anyValue), copying("string", nil)},
		{"type", "a", `the name of the value's type, such as "float" or "array"`, onlyArguments, takes(String, 1, anyValue), implementation{call: runType, isCheap: true}},
		{"toJSON", "a", "encodes as JSON", onlyArguments, takes(String, 1, anyValue), copying("toJSON", nil)},
		{"fromJSON", "text", "decodes JSON", onlyArguments, takes(anyValue, 1, String), copying("fromJSON", nil)},
		{"toBase64", "text", "encodes as Base64", onlyArguments, takes(String, 1, String), copying("toBase64", nil)},
		{"fromBase64", "text", "decodes Base64", onlyArguments, takes(String, 1, String), copying("fromBase64", nil)},
		{"keys", "map", "the keys, in order", onlyArguments, takes(anyList, 1, anyMap), ofPairs(func(pair [2]any) any { return pair[0] })},
		{"values", "map", "the values, in the order of their keys", onlyArguments, takes(anyList, 1, anyMap), ofPairs(func(pair [2]any) any { return pair[1] })},
		{"toPairs", "map", "a list of [key, value], in the order of the keys", onlyArguments, takes(anyList, 1, anyMap), ofPairs(func(pair [2]any) any { return pair[:] })},
		{"fromPairs", "list", "the map of a list of [key, value]", onlyArguments, takes(anyMap, 1, anyList), implementation{call: runFromPairs}},
	}
}

// builtinCall returns an operation that calls a function of expr's library, and charges nothing.
func builtinCall(name string) operation {
	f := builtin.Builtins[builtin.Index[name]]
	return func(_ *machine, args []any) (result any) {
		var err error
		switch {
		case slices.Contains(args, nil) && name != "string" && name != "toJSON":
			panic(errNil)
		case f.Fast != nil:
			result = f.Fast(args[0])
		case f.Safe != nil:
			result, _, err = f.Safe(math.MaxUint, args...) // the machine has its own budget
		default:
			result, err = f.Func(args...)
		}
		if err != nil {
			panic(failuref("`%s` failed: %s", name, plainWords(err.Error())))
		}
		return result
	}
}

// scanning implements a function that reads each argument once.
func scanning(name string) implementation {
	call := builtinCall(name)
	return implementation{call: func(m *machine, args []any) any {
		m.chargeReading(args...)
		return call(m, args)
	}}
}

// converting implements int and float, which are cheap unless they get a string.
func converting(name string) implementation {
	run := scanning(name)
	run.isCheap = true
	return run
}

// copying implements a function whose result is about as large as its arguments. extraSteps, which
// may be nil, bounds any further work, given their size.
func copying(name string, extraSteps func(args []any, size float64) float64) implementation {
	call := builtinCall(name)
	return implementation{call: func(m *machine, args []any) any {
		size := m.chargeCopying(args...)
		if extraSteps != nil {
			m.charge(extraSteps(args, size))
		}
		return call(m, args)
	}}
}

func textLength(v any) float64 { return float64(len(v.(string))) }

func uniqSteps(args []any, size float64) float64 { return float64(lengthOf(args[0])) * size / 2 }

func trimSteps(args []any, _ float64) float64 {
	if len(args) == 1 {
		return 0
	}
	return textLength(args[0]) * textLength(args[1]) / bytesPerStep
}

func joinSteps(args []any, _ float64) float64 {
	if len(args) == 1 {
		return 0
	}
	return float64(lengthOf(args[0])) * textLength(args[1])
}

func replaceSteps(args []any, _ float64) float64 {
	occurrences := 1 + textLength(args[0])/max(1, textLength(args[1]))
	return occurrences * textLength(args[2])
}

func repeatSteps(args []any, _ float64) float64 { return textLength(args[0]) * mustNumber(args[1]) }

// ofIntegers implements a bitwise function.
func ofIntegers(name string) implementation {
	call := builtinCall(name)
	return implementation{isCheap: true, call: func(m *machine, args []any) any {
		for i := range args {
			args[i] = mustInteger(args[i])
		}
		return call(m, args)
	}}
}

func runLen(m *machine, args []any) any {
	if text, isText := args[0].(string); isText {
		m.chargeReading(text)
	}
	return builtin.Len(args[0])
}

func runType(_ *machine, args []any) any {
	if _, isMessage := args[0].(plainMessage); isMessage {
		return "map"
	}
	return builtin.Type(args[0])
}

var (
	callConcat    = builtinCall("concat")
	callSort      = builtinCall("sort")
	callTake      = builtinCall("take")
	callToPairs   = builtinCall("toPairs")
	callFromPairs = builtinCall("fromPairs")
)

func runTake(m *machine, args []any) any {
	if count := mustInteger(args[1]); count < 0 {
		panic(failuref("`take` got %d; expected 0 elements or more", count))
	}
	return callTake(m, args)
}

// runSort puts NaN last. In expr, one NaN leaves all elements in disorder.
func runSort(m *machine, args []any) any {
	m.chargeCopying(args...)
	all := callConcat(m, args[:1]).([]any)
	numbers := slices.DeleteFunc(slices.Clone(all), isNaN)
	sorted := callSort(m, append([]any{numbers}, args[1:]...)).([]any)
	for len(sorted) < len(all) {
		sorted = append(sorted, math.NaN())
	}
	return sorted
}

// ofPairs implements a function that lists a map. It sorts by key, since expr's order is random.
func ofPairs(element func(pair [2]any) any) implementation {
	return implementation{call: func(m *machine, args []any) any {
		m.chargeCopying(args...)
		pairs := callToPairs(m, args).([][2]any)
		slices.SortFunc(pairs, func(a, b [2]any) int { return compareKeys(a[0], b[0]) })
		list := make([]any, len(pairs))
		for i, pair := range pairs {
			list[i] = element(pair)
		}
		return list
	}}
}

func compareKeys(a, b any) int {
	name, isText := a.(string)
	otherName, isOtherText := b.(string)
	if isText && isOtherText {
		return cmp.Compare(name, otherName)
	}
	x, isNumber := toNumber(a)
	y, isOtherNumber := toNumber(b)
	if isNumber && isOtherNumber && x != y {
		return cmp.Compare(x, y)
	}
	if isNumber && !isOtherNumber {
		return -1
	}
	if isOtherNumber && !isNumber {
		return 1
	}
	return cmp.Compare(fmt.Sprintf("%[1]v %[1]T", a), fmt.Sprintf("%[1]v %[1]T", b))
}

// runFromPairs returns the same kind of map as a literal if it can, so that the two are equal.
func runFromPairs(m *machine, args []any) any {
	m.chargeCopying(args...)
	general := callFromPairs(m, args).(map[any]any)
	named := make(map[string]any, len(general))
	for key, value := range general {
		name, isText := key.(string)
		if !isText {
			return general
		}
		named[name] = value
	}
	return named
}
