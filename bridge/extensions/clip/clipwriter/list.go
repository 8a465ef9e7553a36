package clipwriter

import (
	"cmp"

	"callboard/bridge/clientapi"
	"callboard/internal/sorting"
)

// List reads the folders of the rules in force, and returns their clips, newest first.
func (w *Writer) List() []clientapi.Clip {
	all := []clientapi.Clip{}
	named := map[string]bool{}
	for _, rule := range *w.rules.Load() {
		files, err := w.store.List(rule.Record.Dir, rule.Name)
		if err != nil {
			w.log.Warn("cannot list clips", "rule", rule.Name, "error", err)
		}
		for _, f := range files {
			if !named[f.Name] {
				named[f.Name] = true
				happened := float64(cmp.Or(f.Happened, f.Written).UnixMicro()) / 1e6
				all = append(all, clientapi.Clip{Name: f.Name, Path: f.Path, Rule: f.Rule, Robot: f.Robot, Time: happened, Bytes: f.Bytes})
			}
		}
	}
	sorting.SortStableFunc(all, func(a, b clientapi.Clip) int { return cmp.Compare(b.Time, a.Time) })
	return all
}
