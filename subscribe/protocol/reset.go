package protocol

import "time"

// CommandReset puts simulated robots back at their start, and begins a new trial in their worlds.
// Its result is a PatternResult, also for one name.
const CommandReset = "reset"

// resetTTL is the default ttl of a reset, which takes about a dozen steps of Stage.
const resetTTL = 10 * time.Second
