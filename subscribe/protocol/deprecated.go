package protocol

import "callboard/player/problem"

// Nearest returns the known name that is closest to a misspelt one, or "".
//
// Deprecated: Use [problem.Nearest].
func Nearest(name string, known []string) string { return problem.Nearest(name, known) }
