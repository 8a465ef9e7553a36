package node

import (
	"log/slog"
	"time"

	"callboard/bridge/link"
	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/shadow"
	"callboard/internal/clock"
	"callboard/internal/metric"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Store keeps what must outlive a crash. bridge/store/storetest holds every kind of
// store against this.
type Store interface {
	// Append takes the records of the steps since the last call as one batch, and
	// returns its number, which is one more than that of the last. It waits for
	// nothing. A batch of no records may be none of its own: then the number is
	// that of the last. Givens are valid until it returns.
	Append(records []api.Record) (batch uint64)
	// Kept returns up to which batch all outlives a crash: what those steps put
	// out may go. refused says why nothing that comes behind is ever kept (another
	// one goes on in this broker's place): the broker ends.
	Kept() (batch uint64, refused error)
	// Changed returns a channel that has a token when Kept says something new. Nil:
	// each batch is kept when Append returns, and none is refused.
	Changed() <-chan struct{}
}

// Terms is what the store of one side of a pair of brokers says beside: the store
// is one that outputs wait for.
type Terms interface {
	// Term returns the term in which what a batch puts out goes out. Connections are
	// told of it before. Batches are asked for in order.
	Term(batch uint64) uint64
	// Served reports whether a client that was last served in a term has had nothing
	// that the store does not lead through.
	Served(term uint64) bool
	// AppendBeside is Append, with something for the standby that is not stored. It is
	// a batch of its own also without records.
	AppendBeside(records []api.Record, beside []byte) (batch uint64)
	// Followed reports whether there is a standby that what is beside is for.
	Followed() bool
}

// Bounded is a store in which only so much may wait.
type Bounded interface {
	// Full reports whether so much waits to be kept that nothing more is to be
	// taken in. Changed tells of it, too.
	Full() bool
}

// Links carries frames to neighbours.
type Links interface {
	// Send sends frames over the sessions that they name, all of a step at once; to
	// those that have ended, nothing. It never blocks.
	Send(all ...*api.Frame)
	// Announce tells neighbours the term in which a side of a pair sends what follows.
	Announce(term uint64)
	// Status describes the links, for lists.
	Status() []link.Status
}

// Config is what a Node needs.
type Config struct {
	Overlay  api.Config
	URL      string             // where clients reach this broker, for lists
	Coverage *Coverage          // where clients can attach, for lists; nil: not reported
	Restore  []api.Record       // of an earlier life
	Lost     bool               // records may be missing at their end
	GoOn     []string           // robots whose sessions go on from that life
	Stopped  api.Instant        // when that life last ran; 0: unknown
	Store    Store              // nil: nothing outlives the process
	Matcher  *subscribe.Matcher // required
	Topics   []*player.Topic    // of a recording, which subscriptions must fit; nil: any may appear

	// NewHosting makes the service for published robots; required.
	NewHosting func(hostapi.Config) hostapi.Service
	// Plan returns the floor plan of a world that is configured here, for other brokers; nil: none.
	Plan func(world string) ([]byte, bool)
	// DiskOutage returns why the broker cannot write to its data directory, for lists; nil: it has none.
	DiskOutage func() error
	// Sides returns where the sides of the pair are that this broker is one of; nil:
	// of none.
	Sides func() []protocol.SideURL
	// FleetRobots returns the robots of the broker's fleet, whether or not anybody reads them; nil: none.
	FleetRobots func() []string
	// FindsRobots reports whether the broker may gain robots that its configuration does not name; nil: it does not.
	FindsRobots func() bool
	// FindsNeighbours says that neighbours come and go without a change of the configuration.
	FindsNeighbours bool
	// Recorder notes what is tested, for the standby of that pair, which is told each
	// RecordEach at least.
	Recorder   *shadow.Recorder
	RecordEach time.Duration

	Metrics *metric.Set  // callboard_node_* and callboard_overlay_* are added; nil: none
	Logger  *slog.Logger // default: discard
	Clock   clock.Clock  // default: one that begins now

	// QueueLength is how many readings may wait for the broker's goroutine
	// before further ones are dropped, counted and told as overflow. Default
	// 65,536. With all that they match they take a sixteenth of Overlay.Memory at most.
	QueueLength int
}
