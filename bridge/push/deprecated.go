package push

import (
	"callboard/bridge/attach"
	"callboard/subscribe/protocol"
)

// Broker is the former name of [attach.Broker].
//
// Deprecated: Use [attach.Broker].
type Broker = attach.Broker

// Grant is the former name of [attach.Grant].
//
// Deprecated: Use [attach.Grant].
type Grant = attach.Grant

// Outbox is the former name of [attach.Outbox].
//
// Deprecated: Use [attach.Outbox].
type Outbox = attach.Outbox

// Problem is the former name of [protocol.Problem].
//
// Deprecated: Use [protocol.Problem].
type Problem = protocol.Problem

// CloseStatus returns the WebSocket close status for an error code.
//
// Deprecated: The server chooses the status when it closes a connection.
func CloseStatus(code protocol.Code) int { return closeStatus(code) }
