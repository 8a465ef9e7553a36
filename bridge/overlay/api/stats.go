package api

// Stats counts what the broker has done, and tells what it holds.
type Stats struct {
	Readings    uint64 // that matched somebody
	Given       uint64 // numbers given
	Notified    uint64 // notifications sent, resent ones included
	Gaps        uint64 // gaps told
	Passed      uint64 // notifications passed over on purpose
	Conflated   uint64 // names that a newer reading took the place of
	Stray       uint64 // matches whose key or subscriptions had ended
	RunFailures uint64 // conditions that failed while they ran
	Forgotten   uint64 // sessions whose client did not come back
	Evicted     Losses // notifications given up here; another copy may still reach the client
	Lost        Losses // numbers in gaps that clients were sent, or whose sequence ended before that
	Unreported  uint64 // numbers in gaps that wait here, and are not in Lost yet

	Frames        uint64 // given to neighbours
	Messages      MessageCounts
	Fetches       uint64 // begun here
	Renewals      uint64
	Improved      uint64 // subscribes along a better path, of keys whose way up was dear or doubtful
	Salvaged      uint64 // items that were sent on by another path, since their link was overdue
	Resent        uint64 // notifications and gaps that this source broker sent again
	Declared      uint64 // gaps that came from others
	Orphaned      uint64 // keys here that lost their way up
	Expired       uint64 // routes that nobody refreshed
	ForgottenKeys uint64 // keys of the local registry that nobody refreshed
	Behind        uint64 // and that ended since somebody knew of higher numbers: the store had gone back
	Unclear       uint64 // subscribes whose set this source broker did not have
	Uncounted     uint64 // messages and records with numbers that nobody can have counted to
	Undeliverable uint64 // messages to neighbours that were not there

	Clients       int // sessions, absent ones included
	Attached      int // connections
	Subscriptions int
	Keys          int
	Waiting       int   // notifications that are not acknowledged
	HeldBytes     int64 // readings in all inboxes, each once

	Memory, MemoryLimit int64          // bytes of all that is kept, about
	Disk, DiskLimit     int64          // of what of it is stored
	GaveWay             [limits]uint64 // inboxes that gave up what waited in them, by the limit that asked for it
	Refused             [limits]uint64 // clients and subscriptions that would have exceeded it
}

// MessageCounts counts messages to neighbours, by kind.
type MessageCounts struct {
	Subscribe, Refresh, Head, Unsubscribe, Gone, Notify, Fetch, Replay, Event, Broken, LinkState, Bulletin, Known, Queues, Routed uint64
}

// Losses counts numbers by the reason of their gap.
type Losses [whys]uint64

// Add counts some numbers. An invalid reason counts as WhyLost.
func (l *Losses) Add(why Why, count uint64) {
	if why < WhyOverflow || why >= whys {
		why = WhyLost
	}
	l[why] += count
}

// Sum returns the count for all reasons.
func (l Losses) Sum() (sum uint64) {
	for _, count := range l {
		sum += count
	}
	return sum
}

// LostBy returns Lost by the name of each reason.
func (s *Stats) LostBy() map[string]uint64 {
	lost := map[string]uint64{}
	for _, why := range []Why{WhyOverflow, WhyExpired, WhyLost} {
		lost[why.String()] = s.Lost[why]
	}
	return lost
}

// LimitCounts returns how many inboxes gave way, and how many clients and
// subscriptions were refused, by limit.
func (s *Stats) LimitCounts() (gaveWay, refused map[string]uint64) {
	gaveWay, refused = map[string]uint64{}, map[string]uint64{}
	for l := range limits {
		refused[l.String()] = s.Refused[l]
	}
	for _, l := range []Limit{LimitMemory, LimitDisk} {
		gaveWay[l.String()] = s.GaveWay[l]
	}
	delete(refused, LimitDisk.String())
	return gaveWay, refused
}

// Limit is a limit of the whole broker.
type Limit uint8

// The limits for which clients lose notifications or are refused.
const (
	LimitMemory Limit = iota
	LimitDisk
	LimitClients
	LimitSubscriptionBytes
	limits // how many there are
)

// String returns the limit's name in the configuration.
func (l Limit) String() string {
	return [...]string{"memory", "disk", "clients", "subscription_bytes"}[l]
}
