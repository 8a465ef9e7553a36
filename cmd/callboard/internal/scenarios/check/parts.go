package check

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
)

// skipsEmptyLastPart reports whether a file ends a rotated recording without a message of its own.
func (k *Checker) skipsEmptyLastPart(name string) bool {
	f, err := bags.Open(name)
	if err != nil {
		return false // the check of its format reports the cause
	}
	defer func() { _ = f.Close() }()
	if !f.EndsRotation() {
		return false
	}
	k.note(name, "the empty last part of a rotated recording; skipped")
	return true
}

// reportMissingPart warns if the checked files lack a part of this file's recording.
func (k *Checker) reportMissingPart(name string) {
	if missing := k.partsWith(name).missing[name]; missing != nil {
		k.report(*missing)
	}
}

// joinedParts is what some files show of their rotated recordings.
type joinedParts struct {
	missing  map[string]*problem.Problem // the warning of each incomplete recording, by the file that it is about
	previous map[string]string           // by file: the part before it
	hasNext  map[string]bool             // by file: a part with messages follows it
}

// partsWith joins the checked files, or takes a file alone if it is not among them.
func (k *Checker) partsWith(name string) *joinedParts {
	if !slices.Contains(k.Files, name) {
		return joinParts([]string{name})
	}
	if k.parts == nil {
		k.parts = joinParts(k.Files)
	}
	return k.parts
}

func joinParts(names []string) *joinedParts {
	var files []*recording.File
	for _, name := range names {
		ending := strings.ToLower(filepath.Ext(recording.TrimCompression(name)))
		if ending != ".log" && ending != ".mcap" || recording.IsBag(name) {
			continue
		}
		if f, err := bags.Open(name); err == nil { // the check of its format reports an error
			defer func() { _ = f.Close() }()
			files = append(files, f)
		}
	}
	recording.JoinParts(files...)
	parts := &joinedParts{missing: map[string]*problem.Problem{}, previous: map[string]string{}, hasNext: map[string]bool{}}
	for _, f := range files {
		if missing := f.MissingPart(); missing != nil {
			parts.missing[missing.File] = missing
		}
		if i := slices.IndexFunc(files, f.Follows); i >= 0 && !f.IsEmptyLastPart() {
			parts.previous[f.Name()] = files[i].Name()
			parts.hasNext[files[i].Name()] = true
		}
	}
	return parts
}

// reportTrials counts the trials of a recording whose world has been reset, at its last part.
func (k *Checker) reportTrials(name string) {
	parts := k.partsWith(name)
	if parts.hasNext[name] {
		return
	}
	var files []*recording.File
	for part := name; part != ""; part = parts.previous[part] {
		f, err := bags.Open(part)
		if err != nil {
			return // the check of its format reports the cause
		}
		defer func() { _ = f.Close() }()
		files = slices.Insert(files, 0, f)
	}
	recording.JoinParts(files...)
	x, err := files[0].Index(context.Background())
	switch {
	case err != nil:
		k.fault(name, err)
	case len(files) > 1:
		k.more(name, "%s in %d parts", phrase.Plural(x.Trials(), "trial"), len(files))
	default:
		k.more(name, "%s", phrase.Plural(x.Trials(), "trial"))
	}
}
