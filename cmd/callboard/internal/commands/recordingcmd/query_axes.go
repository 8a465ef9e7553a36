package recordingcmd

import (
	"cmp"
	"slices"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/sorting"
)

// sweepAxes are the parameters of the sweeps that made a query's files, and their values, in the
// order in which run was given them. Columns and rows have that order, whatever the files are named.
type sweepAxes []recording.Axis

func (a sweepAxes) index(name string) int {
	return slices.IndexFunc(a, func(axis recording.Axis) bool { return axis.Name == name })
}

// add appends the axes and values that are new.
func (a *sweepAxes) add(axes []recording.Axis) {
	for _, axis := range axes {
		i := a.index(axis.Name)
		if i < 0 {
			axis.Values = slices.Clone(axis.Values)
			*a = append(*a, axis)
			continue
		}
		known := &(*a)[i]
		if slices.Equal(known.Values, axis.Values) {
			continue
		}
		for _, value := range axis.Values {
			if !slices.Contains(known.Values, value) {
				known.Values = append(known.Values, value)
			}
		}
	}
}

// sortNames moves the names of the axes behind the others, in the order of the axes, and returns names.
func (a sweepAxes) sortNames(names []string) []string {
	sorting.SortStableFunc(names, func(x, y string) int { return cmp.Compare(a.index(x), a.index(y)) })
	return names
}

// compareValues orders two values of a parameter. They are equal if it is no axis.
func (a sweepAxes) compareValues(name, x, y string) int {
	i := a.index(name)
	if i < 0 {
		return 0
	}
	return cmp.Compare(slices.Index(a[i].Values, x), slices.Index(a[i].Values, y))
}

// compare orders two combinations as a sweep runs them.
func (a sweepAxes) compare(x, y experiment.Combination) int {
	for _, axis := range a {
		if order := a.compareValues(axis.Name, x.Value(axis.Name), y.Value(axis.Name)); order != 0 {
			return order
		}
	}
	return 0
}

// combinationOf returns the named parameters. One without a value has "".
func combinationOf(names []string, values map[string]any) (c experiment.Combination) {
	for _, name := range names {
		c = append(c, experiment.Parameter{Name: name, Value: experiment.Cell{Value: values[name]}.Text()})
	}
	return c
}
