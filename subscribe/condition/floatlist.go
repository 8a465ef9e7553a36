package condition

import (
	"math"
	"slices"
)

// floatList is a unit's list of numbers before it is boxed. It never enters another unit, which gets
// it through boxedValue or unboxedValue. expr would return []any, and some of its operations can see the
// difference: it compares maps by their Go types, for example.
type floatList struct {
	values []float64
	boxes  []any // made on first use, because a loop may ask for each of its elements
}

// readersOfFloats are the functions, other than loops, that treat a []float64 as they do a []any.
var readersOfFloats = []string{"len", "mean", "median", "min", "max", "sort"}

// boxedValue returns a unit's value as expr would have computed it.
func boxedValue(value any) any {
	list, isFloatList := value.(*floatList)
	if !isFloatList {
		return value
	}
	if list.boxes == nil {
		list.boxes = make([]any, len(list.values))
		for i, number := range list.values {
			list.boxes[i] = number
		}
	}
	return list.boxes
}

// unboxedValue returns a unit's value, which is a []float64 if it was computed as one.
func unboxedValue(value any) any {
	if list, isFloatList := value.(*floatList); isFloatList {
		return list.values
	}
	return value
}

// runFloatSort is runSort for the root of a unit. It leaves a list with -0 to expr, whose algorithm
// decides the order of the zeros.
func runFloatSort(m *machine, args []any) any {
	list, _ := args[0].([]float64)
	isAscending := len(args) == 1 || args[1] == "asc"
	isDescending := len(args) == 2 && args[1] == "desc"
	hasOrder := isAscending || isDescending
	if len(list) == 0 || !hasOrder || slices.ContainsFunc(list, isNegativeZero) {
		return runSort(m, args)
	}
	m.chargeCopying(args...)
	sorted := slices.DeleteFunc(slices.Clone(list), math.IsNaN)
	slices.Sort(sorted)
	if isDescending {
		slices.Reverse(sorted)
	}
	for len(sorted) < len(list) {
		sorted = append(sorted, math.NaN())
	}
	return &floatList{values: sorted}
}

func isNegativeZero(x float64) bool { return x == 0 && math.Signbit(x) }

// extremeOf returns the least or greatest element of a list that is not empty and has no NaN.
// Of 0 and -0 it returns the first, as expr does. expr would box each element to compare it.
func extremeOf(list []float64, isMax bool) float64 {
	extreme := list[0]
	for _, number := range list {
		if isMax && number > extreme || !isMax && number < extreme {
			extreme = number
		}
	}
	return extreme
}
