package experiment

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// TeamParameter is the name of the parameter that holds the number of robots.
const TeamParameter = "team"

const (
	maxTeam         = 10_000
	maxCombinations = 10_000
	maxRuns         = maxSeeds
)

// Variable is an environment variable of the controller or a ${NAME} in the files, and the values that it takes.
type Variable struct {
	Name   string
	Values []string
}

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// columnNames are the fixed columns of the outputs, beside which each parameter gets one.
var columnNames = []string{
	"world", "seed", "outcome", "digest", "rule", "robot", "time", "message", "coverage",
	"distance", "collisions", "runs", "passed", "errors", "file", "source",
}

// IsFixedColumn reports whether a column is not named by the user.
func IsFixedColumn(name string) bool { return slices.Contains(columnNames, name) }

// ParseVariable parses text such as "SPEED=0.3,0.6".
func ParseVariable(text string) (Variable, error) {
	name, list, found := strings.Cut(text, "=")
	switch {
	case !found || !variableName.MatchString(name):
		return Variable{}, errors.New("expected a name and a list, such as SPEED=0.3,0.6")
	case name == TeamParameter:
		return Variable{}, errors.New("use --team to vary the number of robots in run, or another name")
	case IsFixedColumn(name):
		return Variable{}, fmt.Errorf("the results already have a column %s; expected another name, such as %s", name, strings.ToUpper(name))
	case strings.HasPrefix(name, "CALLBOARD_"):
		return Variable{}, errors.New("names that start with CALLBOARD_ are reserved")
	}
	values, err := splitValues(list)
	if err != nil {
		return Variable{}, err
	}
	return Variable{Name: name, Values: values}, nil
}

// ParseTeams parses a list such as "1-4,10". It returns the sizes sorted, each once.
func ParseTeams(text string) ([]int, error) {
	sizes, err := ParseSeeds(text)
	if err != nil || sizes[0] < 1 || sizes[len(sizes)-1] > maxTeam {
		return nil, fmt.Errorf("expected numbers of robots from 1 to %d, such as 10,50,200 or 1-8", maxTeam)
	}
	teams := make([]int, len(sizes))
	for i, size := range sizes {
		teams[i] = int(size)
	}
	return teams, nil
}

// Axes returns the parameters of a sweep with their values: the team, then the variables.
func (c *Config) Axes() []Variable {
	if len(c.Teams) == 0 {
		return c.Vary
	}
	team := Variable{Name: TeamParameter}
	for _, size := range c.Teams {
		team.Values = append(team.Values, strconv.Itoa(size))
	}
	return append([]Variable{team}, c.Vary...)
}

// countCombinations refuses a sweep that is too large.
func countCombinations(axes []Variable, seeds int) (int, error) {
	count := 1.0 // an integer could overflow
	for i, axis := range axes {
		if slices.ContainsFunc(axes[:i], func(other Variable) bool { return other.Name == axis.Name }) {
			return 0, fmt.Errorf("--vary %s is given twice; expected all its values in one list", axis.Name)
		}
		count *= float64(len(axis.Values))
	}
	if count > maxCombinations {
		return 0, fmt.Errorf("the sweep has %.0f combinations; expected at most %d", count, maxCombinations)
	}
	if runs := count * float64(seeds); runs > maxRuns {
		return 0, fmt.Errorf("%.0f combinations on %d seeds are %.0f runs; expected at most %d", count, seeds, runs, maxRuns)
	}
	return int(count), nil
}

// Parameter is the value that a variable or the team has in a run.
type Parameter struct{ Name, Value string }

// Combination has a value for each axis of a sweep. It is empty without any.
type Combination []Parameter

// combinationAt returns a combination by its index. The last axis changes fastest.
func combinationAt(axes []Variable, index int) Combination {
	c := make(Combination, len(axes))
	for i, axis := range slices.Backward(axes) {
		c[i] = Parameter{axis.Name, axis.Values[index%len(axis.Values)]}
		index /= len(axis.Values)
	}
	return c
}

// String returns text such as "team=10 SPEED=0.3".
func (c Combination) String() string {
	parts := make([]string, len(c))
	for i, p := range c {
		parts[i] = p.Name + "=" + p.Value
	}
	return strings.Join(parts, " ")
}

// key is equal only for equal combinations.
func (c Combination) key() string { return fmt.Sprintf("%q", []Parameter(c)) }

// Value returns the value of a parameter, or "" if there is none of that name.
func (c Combination) Value(name string) string {
	for _, p := range c {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// Without returns a copy that lacks a parameter.
func (c Combination) Without(name string) Combination {
	return slices.DeleteFunc(slices.Clone(c), func(p Parameter) bool { return p.Name == name })
}

// Values returns the parameters for JSON: the team as a number, and variables as strings.
func (c Combination) Values() map[string]any {
	values := map[string]any{}
	for _, p := range c {
		values[p.Name] = p.Value
		if p.Name == TeamParameter {
			values[p.Name], _ = strconv.Atoi(p.Value) // Axes has formatted it
		}
	}
	return values
}

// Cells returns a cell for each parameter.
func (c Combination) Cells() (cells []Cell) {
	for _, p := range c {
		cells = append(cells, Cell{p.Name, Setting(p.Value)})
	}
	return cells
}

// environment returns the variables as NAME=VALUE.
func (c Combination) environment() (all []string) {
	for _, p := range c {
		if p.Name != TeamParameter {
			all = append(all, p.Name+"="+p.Value)
		}
	}
	return all
}

var unsafeInFileName = regexp.MustCompile(`[^A-Za-z0-9.]+`)

const maxFileLabel = 80 // bytes

// fileLabel returns text such as "-team-10-SPEED-0.3". A label that has lost part of a value ends
// in a checksum, so different combinations have different labels.
func (c Combination) fileLabel() string {
	label := ""
	altered := false
	for _, p := range c {
		value := p.Value
		if !decimalNumber.MatchString(value) {
			value = unsafeInFileName.ReplaceAllString(value, "_")
		}
		altered = altered || value != p.Value
		label += "-" + p.Name + "-" + value
	}
	if !altered && len(label) <= maxFileLabel {
		return label
	}
	sum := sha256.Sum256([]byte(c.key()))
	return fmt.Sprintf("%s-%x", label[:min(len(label), maxFileLabel)], sum[:4])
}
