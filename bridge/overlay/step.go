package overlay

import (
	"fmt"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
	"callboard/bridge/overlay/internal/network"
	"callboard/bridge/overlay/internal/selector"
	"callboard/subscribe/protocol"
)

// step is what the parts of a broker have in common: the configuration, the time,
// and what the present step gives out.
type step struct {
	cfg       api.Config
	now       api.Instant
	started   bool
	networked bool        // it has or had a neighbour
	period    api.Instant // when the next one begins

	lastHandle api.Handle
	lastWord   string // of the newest sequence; the next shares its bytes if it can
	selectors  selector.Pool
	fleet      func() selector.Fleet // returns the robots that states are counted for
	usage      usage
	stats      api.Stats
	crowd      crowd

	out     []api.Output
	records []api.Record
	givens  []*api.GivenRecord // to be used again
	given   int                // of givens, in records now
	taken   bool               // out and records have been taken
}

// env returns the view of the step for parts in other packages.
func (b *step) env() env.Env {
	return env.New(&b.cfg, &b.stats, &b.now, &b.networked, &b.out, &b.records)
}

func (b *step) begin() {
	if !b.taken {
		return
	}
	b.taken = false
	clear(b.out)
	clear(b.records)
	b.out, b.records = b.out[:0], b.records[:0]
	for _, g := range b.givens[:b.given] {
		clear(g.Hits)
		*g = api.GivenRecord{Hits: g.Hits[:0]}
	}
	b.given = 0
}

func (b *step) put(o api.Output) { b.out = append(b.out, o) }

func (b *step) record(r api.Record) { b.records = append(b.records, r) }

func (b *step) send(c api.Conn, m any) { b.put(&api.Send{Conn: c, Message: m}) }

// newGiven returns a record for a reading, which is appended when it has hits.
func (b *step) newGiven(r *api.Reading) *api.GivenRecord {
	if b.given == len(b.givens) {
		b.givens = append(b.givens, &api.GivenRecord{})
	}
	g := b.givens[b.given]
	g.Reading, g.At = r, b.now
	b.given++
	b.record(g)
	return g
}

// fail answers what a client may not do.
func (b *step) fail(c api.Conn, id string, code protocol.Code, format string, args ...any) {
	b.send(c, &protocol.Error{Op: protocol.OpError, ID: id, Code: code, Message: fmt.Sprintf(format, args...)})
}

func (b *step) lease() api.Instant { return b.now + api.LeasePeriods*api.Instant(b.cfg.Heartbeat) }

// local reports whether the client's edge is here.
func (b *step) local(r *network.Route) bool { return r.Down == b.cfg.ID }
