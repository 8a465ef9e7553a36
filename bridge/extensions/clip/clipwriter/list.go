package clipwriter

import (
	"cmp"
	"slices"
)

// Clip describes a file that a rule has recorded.
type Clip struct {
	Name  string  `json:"name"` // the file's; unique
	Path  string  `json:"-"`
	Rule  string  `json:"rule"`
	Robot string  `json:"robot"`
	Time  float64 `json:"time"` // s, Unix, of the first event
	Bytes int64   `json:"bytes"`
}

// List reads the folders of the rules in force, and returns their clips, newest first.
func (w *Writer) List() []Clip {
	all := []Clip{}
	named := map[string]bool{}
	for _, rule := range *w.rules.Load() {
		files, err := w.store.List(rule.Record.Dir, rule.Name)
		if err != nil {
			w.config.RuleLog.Warn("cannot list clips", "rule", rule.Name, "error", err)
		}
		for _, f := range files {
			if !named[f.Name] {
				named[f.Name] = true
				all = append(all, Clip{f.Name, f.Path, f.Rule, f.Robot, float64(cmp.Or(f.Happened, f.Written).UnixMicro()) / 1e6, f.Bytes})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Clip) int { return cmp.Compare(b.Time, a.Time) })
	return all
}
