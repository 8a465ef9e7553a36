// Package checkpoint defines how a client shows a replay how far it has read.
//
// The client keeps one request outstanding at the replay's log device, and repeats it on each
// reply. Replies are in order with readings, so a request confirms all readings before the
// previous reply. The replay answers a connection's first request at once; a refusal of that
// one means that it has no checkpoints. Later refusals are the server's timeouts.
package checkpoint

// Subtype is that of the request, which has no body. Player's log interface does not use it.
const Subtype uint8 = 241

// These requests to the log device have no body either. A replay that refuses them starts with the first open.
const (
	NoConsumer  uint8 = 242 // the devices that this client opens must not start playback
	NewConsumer uint8 = 243 // the client now has somebody who takes the readings
)

// Pace is the body of the reply, as an iface.Uint32. It applies to the readings that follow.
type Pace uint32

// The flags of a Pace.
const (
	Waits          Pace = 1 << iota // the replay goes as fast as its clients read
	Streaming                       // more readings follow, however long other clients delay them
	Paused                          // the replay waits for a command to play
	AwaitsConsumer                  // with Paused: a consumer starts it too
	Ended                           // no reading follows, unless playback starts again
)

// WorldProperty is the string property of the log device that names the recorded world of a port's robots.
const WorldProperty = "world"
