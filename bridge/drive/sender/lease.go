package sender

// Renew names the command that extends a leased goal and returns a Renewal. It is
// unknown to senders without a Lease, and to brokers that cannot enforce one.
const Renew = "renew"

// Renewal is the result of Renew.
type Renewal struct {
	State  LeaseState `json:"state"`
	Reason string     `json:"reason,omitempty"` // of Limited, with the names of the rules
	// PausedBy names the rules that have paused a goal whose State is Held.
	PausedBy []string `json:"paused_by,omitempty"`
}

// LeaseState is the state of a sender's leased goal.
type LeaseState string

// The states of a lease.
const (
	Held     LeaseState = "held"
	Replaced LeaseState = "replaced" // by another command
	Limited  LeaseState = "limited"  // a rule's limit ended it
	Lapsed   LeaseState = "lapsed"   // it ended with an automatic stop, or never started
)
