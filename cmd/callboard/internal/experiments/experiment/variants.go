package experiment

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/stage"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/sim/simdriver"
)

// Variant is the world of the combinations that give its files the same values.
type Variant struct {
	Scenario *scenario.Scenario
	Plan     *simdriver.Plan     // nil without a Player configuration
	Layout   *stage.Layout       // nil without Config.Stage
	Values   map[string]string   // that the files use, by name, without the seed
	BySeed   map[uint64]*Variant // those that differ only in their ${CALLBOARD_SEED}; nil unless the files use it
	Name     string              // see Config.Name
	Top      string              // the base name of the world or Player configuration on the command line
	Sources  recording.Sources   // of the files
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

// settingsKey names the settings among the Sources of a recording. Another world may have other zones.
func (v *Variant) settingsKey() string { return "settings of " + v.Top }

// sourcesWith returns the checksums of the variant's files and of the settings, which no seed or value changes.
func (v *Variant) sourcesWith(c *Config, stored *recording.World) recording.Sources {
	sum := sha256.New()
	c.writeSettings(sum)
	isBundled := len(v.Sources) == 0
	for _, f := range stored.Files {
		if f.Name == recording.ScenarioFile || isBundled {
			sum.Write(f.Data)
		}
	}
	all := recording.Sources{v.settingsKey(): fmt.Sprintf("%x", sum.Sum(nil)[:8])}
	maps.Copy(all, v.Sources)
	return all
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
