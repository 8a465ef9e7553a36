package config

import "callboard/player/problem"

// Problem is the former name of [problem.Problem].
//
// Deprecated: Use [problem.Problem].
type Problem = problem.Problem

// Problems is the former name of [problem.List].
//
// Deprecated: Use [problem.List].
type Problems = problem.List

// MostGatewayPorts is the former name of [MaxGatewayPorts].
//
// Deprecated: Use [MaxGatewayPorts].
const MostGatewayPorts = MaxGatewayPorts
