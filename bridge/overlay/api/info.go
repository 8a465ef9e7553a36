package api

// ClientInfo describes one client's session.
type ClientInfo struct {
	Client        string // "" for one without id
	Owner         string // the token that it belongs to
	Session       string
	Attachment    uint64
	Attached      bool
	Elsewhere     bool    // it has attached at another broker since
	Conn          Conn    // while attached
	Seen          Instant // while absent: since when
	Lost          uint64  // numbers in its gaps since this broker took the session, announced or next in line
	Subscriptions []SubscriptionInfo
	Sources       []SourceInfo
}

// SubscriptionInfo describes one subscription.
type SubscriptionInfo struct {
	*Subscription
	Robots int  // that matched when they were last counted
	Failed bool // its condition failed while it ran
}

// SourceInfo describes one sequence.
type SourceInfo struct {
	Source  string
	Num     uint64 // acknowledged
	Last    uint64 // given
	Sent    int    // notifications that are sent and not acknowledged
	Waiting int    // notifications that wait
	Bytes   int    // of both
	Ended   bool
}

// KeyInfo describes one key of the local registry.
type KeyInfo struct {
	Handle   Handle
	Key      Key
	Last     uint64 // given
	Num      uint64 // acknowledged
	Retained int    // notifications
	Hash     Hash   // of its set
}
