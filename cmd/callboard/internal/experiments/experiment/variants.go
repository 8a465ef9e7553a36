package experiment

import (
	"fmt"
	"slices"

	"callboard/cmd/callboard/internal/experiments/stage"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/sim/simdriver"
)

// Variant is the world of the combinations that give its files the same values.
type Variant struct {
	Scenario *scenario.Scenario
	Plan     *simdriver.Plan   // nil without a Player configuration
	Layout   *stage.Layout     // nil without Config.Stage
	Values   map[string]string // that the files use, by name, without the seed
	Seeded   *SeededFiles      // nil unless the files use the seed
	Sources  map[string]string // see recording.Trial
}

// Combinations returns all combinations of some variables. The last variable changes fastest.
func Combinations(variables []Variable) ([]Combination, error) {
	count, err := countCombinations(variables, 1)
	if err != nil {
		return nil, err
	}
	all := make([]Combination, count)
	for i := range all {
		all[i] = combinationAt(variables, i)
	}
	return all, nil
}

// Texts returns the values by name.
func (c Combination) Texts() map[string]string {
	values := map[string]string{}
	for _, p := range c {
		values[p.Name] = p.Value
	}
	return values
}

// Fits reports whether a combination has all values that the variant's files use.
func (v *Variant) Fits(c Combination) bool {
	matching := 0
	for _, p := range c {
		if value, isUsed := v.Values[p.Name]; isUsed && value == p.Value {
			matching++
		}
	}
	return matching == len(v.Values)
}

// explain adds the variant's values to an error.
func (v *Variant) explain(err error) error {
	if len(v.Values) == 0 {
		return err
	}
	return fmt.Errorf("with %s: %w", scenario.FormatValues(v.Values), err)
}

// variantOf returns the variant of a combination.
func (c *Config) variantOf(combination Combination) *Variant {
	return c.Variants[slices.IndexFunc(c.Variants, func(v *Variant) bool { return v.Fits(combination) })]
}

// IsInFiles reports whether the world or the Player configuration uses a variable.
func (c *Config) IsInFiles(name string) bool {
	return slices.ContainsFunc(c.Variants, func(v *Variant) bool {
		_, isUsed := v.Values[name]
		return isUsed
	})
}
