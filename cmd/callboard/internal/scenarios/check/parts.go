package check

import (
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/recording"
	"callboard/internal/problem"
)

// skipsEmptyLastPart reports whether a file ends a rotated recording without a message of its own.
func (k *Checker) skipsEmptyLastPart(name string) bool {
	f, err := recording.Open(name)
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
	if !slices.Contains(k.Files, name) {
		k.reportPart(findMissingParts([]string{name})[name])
		return
	}
	if k.missingParts == nil {
		k.missingParts = findMissingParts(k.Files)
	}
	k.reportPart(k.missingParts[name])
}

func (k *Checker) reportPart(missing *problem.Problem) {
	if missing != nil {
		k.report(*missing)
	}
}

// findMissingParts returns the warning of each incomplete recording, by the file that it is about.
func findMissingParts(names []string) map[string]*problem.Problem {
	var files []*recording.File
	for _, name := range names {
		ending := strings.ToLower(filepath.Ext(recording.TrimCompression(name)))
		if ending != ".log" && ending != ".mcap" || recording.IsBag(name) {
			continue
		}
		if f, err := recording.Open(name); err == nil { // the check of its format reports an error
			defer func() { _ = f.Close() }()
			files = append(files, f)
		}
	}
	recording.JoinParts(files...)
	byFile := map[string]*problem.Problem{}
	for _, f := range files {
		if missing := f.MissingPart(); missing != nil {
			byFile[missing.File] = missing
		}
	}
	return byFile
}
