package protocol

// TakenOver and Moved are the messages of the Conflict that closes a session's previous connection.
// Moved is that of a client which has continued its own numbers at another broker, so it is no fault.
const (
	TakenOver = "another connection with this client id has taken over"
	Moved     = TakenOver + " at another broker"
)
