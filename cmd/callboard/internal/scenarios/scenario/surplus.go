package scenario

import (
	"slices"
	"strings"

	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/sim/worldfile"
)

// Surplus returns an error for each tuple of the world that has too many values, on a line
// where a parameter stands for several.
func (s *Substituted) Surplus() (problems problem.List) {
	spread := s.spreadPlaceholders()
	if len(spread) == 0 || s.world == "" {
		return nil
	}
	_, loaded := LoadWorld(s.Open, s.world) // the caller reports the other problems when it loads the world
	for _, p := range loaded {
		tuple, isSurplus := worldfile.Surplus(p)
		i := slices.IndexFunc(spread, func(at lexer.Placeholder) bool { return at.Pos.File == p.File && at.Pos.Line == p.Line })
		if isSurplus && i >= 0 {
			name := spread[i].Name
			problems.Errorf(spread[i].Pos, "with %s=%q, %s; separate the values of --vary by commas", name, s.used[name], tuple)
		}
	}
	return problems
}

// spreadPlaceholders returns the placeholders whose value is several of a file's values.
func (s *Substituted) spreadPlaceholders() (all []lexer.Placeholder) {
	if len(s.used) == 0 {
		return nil
	}
	for _, file := range sorting.Keys(s.texts) {
		text, _ := ReadFile(file) // Substitute has read it
		for _, p := range lexer.Placeholders(file, string(text)) {
			if !p.InString && len(strings.Fields(s.used[p.Name])) > 1 {
				all = append(all, p)
			}
		}
	}
	return all
}
