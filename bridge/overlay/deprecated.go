package overlay

import "callboard/bridge/overlay/internal/api"

// Parts of messages that only older releases send.
//
// Deprecated: Brokers ignore them.
type (
	StateAgain = api.StateAgain
	Begun      = api.Begun
	SeenSource = api.SeenSource
	AwayRobot  = api.AwayRobot
)
