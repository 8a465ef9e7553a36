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

// RouteInfo describes one route.
type RouteInfo struct {
	Key   Key
	Epoch Epoch
	Down  BrokerID // this broker: the client's edge is here
	Up    BrokerID // "": no way up, or the source is here
	Num   uint64
}

// QueueInfo is a queue that lives at a broker.
type QueueInfo struct {
	Name     string
	Declared bool
	Since    Instant // when it began to live here
	Waiting  int
	Bytes    int // of the bodies that wait
	Limits   QueueConfig
	InHand   int      // tasks that servers have
	Servers  int      // clients' serves, those that are away among them
	Away     int      // of those
	Oldest   Duration // how long the next task has waited; 0: none waits
	Accepted uint64   // in all, of this life of the broker
	Ended    uint64   // of those
	Rate     float64  // at which they have ended lately, 1/s
}

// TaskInfo is what a broker has of tasks.
type TaskInfo struct {
	Counts   TaskCounts // of queues that live here
	Kept     int        // tasks that are not forgotten, answered ones among them
	Bytes    int64      // of all bodies and answers, about
	Stored   int64      // of those that are stored
	Awaiting int        // answers that this broker's clients wait for
	Pending  int64      // bytes of requests and answers that their home does not have yet
}

// TaskCounts counts what has become of tasks that live at a broker.
type TaskCounts struct {
	Accepted, Refused, Answered, Failed, Expired, Cancelled, Unavailable, Unknown, Again uint64
}
