package robots

import "callboard/subscribe/protocol"

// Problem is the former name of [protocol.Problem].
//
// Deprecated: Use [protocol.Problem].
type Problem = protocol.Problem
