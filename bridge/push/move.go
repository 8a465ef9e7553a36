package push

import "callboard/subscribe/protocol"

// byMove is how a connection ends whose client has moved to another broker, if this one learns of that first.
const byMove = "moved"

// isMove reports whether an error or a close is that of such a connection.
func isMove(code protocol.Code, message string) bool {
	return code == protocol.Conflict && message == protocol.Moved
}

// isFault reports whether a connection has ended otherwise than its client wanted.
func (e *ending) isFault() bool { return e.reason != byClient && e.reason != byMove }
