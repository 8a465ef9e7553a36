package run

import (
	"strings"

	"callboard/player/problem"
)

// Problem is the former name of [problem.Problem].
//
// Deprecated: Use [problem.Problem].
type Problem = problem.Problem

// Cfg returns the name of the first Player configuration file, or "" if there is none.
//
// Deprecated: Search Files.
func (w *World) Cfg() string {
	for _, f := range w.Files {
		if strings.HasSuffix(f.Name, ".cfg") {
			return f.Name
		}
	}
	return ""
}
