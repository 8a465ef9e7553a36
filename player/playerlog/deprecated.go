package playerlog

import "callboard/player/problem"

// Problem is the former name of [problem.Problem].
//
// Deprecated: Use [problem.Problem].
type Problem = problem.Problem
