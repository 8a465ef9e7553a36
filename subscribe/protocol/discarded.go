package protocol

// OpDiscarded is the op of Discarded.
const OpDiscarded = "discarded"

// PreviousSession is the source of the Gap as which the libraries report a Discarded.
const PreviousSession = "~previous"

// Discarded reports that a new session has replaced one with notifications that were, or may
// have been, waiting. It is no Gap, because that would end the steps loop of a library of 0.8.
type Discarded struct {
	Op  string `json:"op"`
	Why string `json:"why"`
}
