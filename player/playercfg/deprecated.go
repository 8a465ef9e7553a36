package playercfg

import "callboard/player/problem"

// Problem is the former name of [problem.Problem].
//
// Deprecated: Use [problem.Problem].
type Problem = problem.Problem

// Pos is the former name of [problem.Place].
//
// Deprecated: Use [problem.Place].
type Pos = problem.Place

// FirstError returns the first problem that is not a warning, or nil.
//
// Deprecated: Use [problem.List.First].
func FirstError(problems []problem.Problem) error { return problem.List(problems).First() }
