// Package adhoc holds the rules by which brokers that move find their neighbours:
// beacons make links and end them, and say what they cost. It is a pure state
// machine: it reads no clock, starts no goroutine, touches no socket. See DESIGN.md;
// it states H1, H3 and H7, and the overlay's states H2 and H6.
package adhoc

import (
	"cmp"
	"crypto/cipher"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"callboard/bridge/overlay/api"
)

const (
	beatsInPeriod = 5   // beacons
	ticksInBeat   = 4   // datagrams: a beacon, then keepalives (H7)
	recent        = 10  // beats that a share is of
	whole         = 10  // the share of who loses nothing: it is in tenths
	silent        = 5   // beats of silence after which a link ends (H3)
	doubtful      = 3   // datagrams in a row without which it is overdue (H6)
	steady        = 2   // beats for which a cost has to be another before it is told (H2)
	maxHeard      = 256 // brokers that are kept in mind
	maxNeighbours = maxListed
)

// Config says how a broker finds its neighbours.
type Config struct {
	Network   string       // its name; required
	Key       []byte       // that beacons are sealed with; required
	Self      api.BrokerID // required
	Boot      uint64       // of this life, drawn at random; required
	Address   string       // host:port of this broker's links; an empty host: where beacons come from
	Heartbeat api.Duration // the period; default 1 s
}

// Neighbour is a broker whose beacons are heard, and that hears this one's.
type Neighbour struct {
	ID      api.BrokerID
	Address string // host:port of its links
	Cost    api.Cost
}

// Output is what the runtime is to do. The types of this file are all there are.
type Output interface{ output() }

// Send has a beacon or a keepalive sent to all that may hear it.
type Send struct{ Datagram []byte }

// Linked says with whom links are to be, from now on: all of them, by id.
type Linked struct{ Neighbours []Neighbour }

// Costs says what all links cost, when some cost something else.
type Costs struct{ Neighbours []Neighbour }

func (*Send) output()   {}
func (*Linked) output() {}
func (*Costs) output()  {}

// Stats counts beacons and keepalives. What is not taken never makes a link.
type Stats struct {
	Sent, Taken uint64
	Malformed   uint64 // no beacons at all
	Foreign     uint64 // of another network
	Forged      uint64 // not sealed with the network's key
	Replayed    uint64 // with numbers that have been heard
	OwnID       uint64 // of another broker that has this one's id
	TakenID     uint64 // of another broker that has a neighbour's id
	Crowded     uint64 // of brokers for which there was no room
}

// Finder is the state machine of one broker. It belongs to one goroutine.
type Finder struct {
	cfg    Config
	seal   seal
	own    cipher.AEAD
	tick   api.Instant // how long one is
	next   api.Instant // tick
	number uint64      // of the last datagram
	others []*other    // by boot
	linked []Neighbour
	stats  Stats
	out    []Output
}

// other is a broker that is heard.
type other struct {
	boot    uint64
	with    cipher.AEAD
	id      api.BrokerID
	address string
	first   uint64 // number that was heard
	beacon  uint64 // the last that was a beacon's
	last    uint64
	heard   uint64      // of the last ones: bit 0 is the last
	at      api.Instant // when that was
	there   uint8       // the share of this broker's datagrams that it hears, tenths; 0: it does not
	linked  bool
	cost    api.Cost // as it was told
	differs int      // for how many ticks it has been another
}

// New checks the configuration. The first beacon is due within a beat of now.
func New(cfg Config, now api.Instant) (*Finder, error) {
	cfg.Heartbeat = cmp.Or(cfg.Heartbeat, api.Second)
	switch {
	case cfg.Network == "":
		return nil, errors.New("adhoc: a network needs a name")
	case len(cfg.Key) == 0:
		return nil, errors.New("adhoc: a network needs a key")
	case checkID(string(cfg.Self)) != nil:
		return nil, fmt.Errorf("adhoc: own id: %w", checkID(string(cfg.Self)))
	case len(cfg.Address) > maxAddress:
		return nil, fmt.Errorf("adhoc: an address of %d bytes; expected up to %d", len(cfg.Address), maxAddress)
	case cfg.Heartbeat < beatsInPeriod*ticksInBeat:
		return nil, fmt.Errorf("adhoc: a heartbeat of %d µs", cfg.Heartbeat)
	}
	f := &Finder{cfg: cfg, seal: newSeal(cfg.Network, cfg.Key), tick: api.Instant(cfg.Heartbeat / beatsInPeriod / ticksInBeat), number: ticksInBeat - 1}
	f.own = f.seal.of(cfg.Boot)
	f.next = now + api.Instant(cfg.Boot%uint64(ticksInBeat*f.tick)) // brokers that begin together do not beat together
	return f, nil
}

// Deadline is when the next Tick is due.
func (f *Finder) Deadline() api.Instant { return f.next }

// Outputs returns what is to be done since the last call, in order.
func (f *Finder) Outputs() []Output {
	out := f.out
	f.out = nil
	return out
}

// Stats returns what has been counted.
func (f *Finder) Stats() Stats { return f.stats }

// Neighbours returns those with whom links are to be, by id.
func (f *Finder) Neighbours() []Neighbour { return f.linked }

// Tick passes time: at each tick a beacon or a keepalive goes out, and links and costs are looked at.
func (f *Finder) Tick(now api.Instant) {
	if now < f.next {
		return
	}
	f.next += (1 + (now-f.next)/f.tick) * f.tick
	f.others = slices.DeleteFunc(f.others, func(o *other) bool { return f.missed(o, now) > recent*ticksInBeat })
	f.judge(now)
	f.weigh(now)
	f.number++
	var c *content
	if isBeacon(f.number) {
		c = &content{ID: string(f.cfg.Self), Address: f.cfg.Address, Heard: f.list(now)}
	}
	f.stats.Sent++
	f.out = append(f.out, &Send{f.seal.encode(f.cfg.Boot, f.number, c, f.own)})
}

// Hear takes a datagram that has come from a host. An error says why it is not taken;
// that has been counted.
func (f *Finder) Hear(now api.Instant, data []byte, host string) error {
	err := f.hear(now, data, host)
	switch {
	case err == nil:
		f.stats.Taken++
	case errors.Is(err, errForeign):
		f.stats.Foreign++
	case errors.Is(err, errForged):
		f.stats.Forged++
	case errors.Is(err, errNoBeacon):
		f.stats.Malformed++
	}
	return err
}

func (f *Finder) hear(now api.Instant, data []byte, host string) error {
	boot, number, err := f.seal.head(data)
	if err != nil {
		return err
	}
	if boot == f.cfg.Boot {
		return nil // its own, which came back
	}
	at, known := slices.BinarySearchFunc(f.others, boot, func(o *other, boot uint64) int { return cmp.Compare(o.boot, boot) })
	var o *other
	if known {
		o = f.others[at]
	} else {
		o = &other{boot: boot, with: f.seal.of(boot)}
	}
	c, err := f.seal.open(data, number, o.with)
	switch {
	case err != nil:
		return err
	case known && number <= o.last:
		f.stats.Replayed++
		return errors.New("its sequence number was already seen")
	case c == nil && !known: // only a beacon says who it is
		return nil
	case c == nil:
		f.keepAlive(o, number, now)
		return nil
	case c.brokerID() == f.cfg.Self:
		f.stats.OwnID++
		return fmt.Errorf("broker %q has the same id as this broker", c.ID)
	case slices.ContainsFunc(f.others, func(other *other) bool { return other.id == c.brokerID() && other.boot != boot && !f.gone(other, now) }):
		f.stats.TakenID++
		return fmt.Errorf("there is another broker %q", c.ID)
	case !known && len(f.others) >= maxHeard:
		f.stats.Crowded++
		return errors.New("too many brokers to track")
	case !known:
		o.first, o.last = number, number-1
		f.others = slices.Insert(f.others, at, o)
	}
	o.take(number, now)
	o.id, o.address, o.beacon, o.there = c.brokerID(), withHost(c.Address, host), number, f.share(c)
	f.judge(now)
	return nil
}

// keepAlive takes a keepalive (H7). It does not say whom its sender hears, so it stands in
// for beacons only for a while.
func (f *Finder) keepAlive(o *other, number uint64, now api.Instant) {
	o.take(number, now)
	if number-o.beacon > recent*ticksInBeat {
		o.there = 0
	}
}

// take notes that a datagram was heard.
func (o *other) take(number uint64, now api.Instant) {
	o.heard = o.heard<<(number-o.last) | 1
	o.last, o.at = number, now
}

// share returns the share of this broker's datagrams that another one hears, as it says.
// It has to name one of the last: so it is no old beacon that is sent again.
func (f *Finder) share(c *content) uint8 {
	for _, h := range c.Heard {
		if h.Boot == f.cfg.Boot && h.Number <= f.number && h.Number+recent*ticksInBeat >= f.number {
			return h.Share
		}
	}
	return 0
}

// missed returns how many of another's datagrams should have come since its last.
func (f *Finder) missed(o *other, now api.Instant) int {
	return int((now - o.at + f.tick/2) / f.tick)
}

// gone reports whether so many have not come that its link ends (H3).
func (f *Finder) gone(o *other, now api.Instant) bool {
	return f.missed(o, now) > silent*ticksInBeat
}

// back returns the share of another's last datagrams that have been heard, tenths.
func (f *Finder) back(o *other, now api.Instant) uint8 {
	const most = recent * ticksInBeat
	missed := max(0, f.missed(o, now)-1)
	expected := min(most, int(min(o.last-o.first, most))+1+missed)
	heard := bits.OnesCount64(o.heard << missed & (1<<expected - 1))
	return uint8(max(1, (whole*heard+expected/2)/expected))
}

// list names whom this broker has heard lately, neighbours first.
func (f *Finder) list(now api.Instant) []heard {
	all := make([]heard, 0, len(f.others))
	for _, linked := range []bool{true, false} {
		for _, o := range f.others {
			if o.linked == linked && !f.gone(o, now) && len(all) < maxListed {
				all = append(all, heard{Boot: o.boot, Number: o.last, Share: f.back(o, now)})
			}
		}
	}
	return all
}

// overdue reports whether so many of another's datagrams in a row have not come that its link
// may be gone (H6). The last has a quarter of a tick to be late.
func (f *Finder) overdue(o *other, now api.Instant) bool {
	return now-o.at >= doubtful*f.tick+f.tick/4
}

// costOf is H2: how many sendings a message takes, there and back. A link that is overdue
// costs the most (H6).
func (f *Finder) costOf(o *other, now api.Instant) api.Cost {
	if f.overdue(o, now) {
		return api.MaxCost
	}
	product := int(o.there) * int(f.back(o, now))
	return api.Cost((int(api.CostOne)*whole*whole + product/2) / product)
}

// judge looks which links are to be.
func (f *Finder) judge(now api.Instant) {
	changed, linked := false, 0
	for _, o := range f.others {
		if o.linked && (f.gone(o, now) || o.there == 0) {
			o.linked, changed = false, true
		}
		if o.linked {
			linked++
		}
	}
	for _, o := range f.others {
		if !o.linked && !f.gone(o, now) && o.there > 0 && linked < maxNeighbours {
			o.linked, changed = true, true
			o.cost, o.differs = f.costOf(o, now), 0
			linked++
		}
	}
	if changed {
		f.tellLinked()
	}
}

// weigh tells the costs if one has been another for some beats (H2), or at once if that link
// is overdue (H6).
func (f *Finder) weigh(now api.Instant) {
	due := false
	for _, o := range f.others {
		if !o.linked || f.costOf(o, now) == o.cost {
			o.differs = 0
			continue
		}
		o.differs++
		due = due || o.differs >= steady*ticksInBeat || f.overdue(o, now)
	}
	if !due {
		return
	}
	for _, o := range f.others {
		if o.linked {
			o.cost, o.differs = f.costOf(o, now), 0
		}
	}
	f.keepLinked()
	f.out = append(f.out, &Costs{f.linked})
}

func (f *Finder) keepLinked() {
	f.linked = nil
	for _, o := range f.others {
		if o.linked {
			f.linked = append(f.linked, Neighbour{o.id, o.address, o.cost})
		}
	}
	slices.SortFunc(f.linked, func(a, b Neighbour) int { return cmp.Compare(a.ID, b.ID) })
}

func (f *Finder) tellLinked() {
	f.keepLinked()
	f.out = append(f.out, &Linked{f.linked})
}

// withHost completes an address that has no host, or one that stands for all.
func withHost(address, host string) string {
	for _, none := range []string{"", "0.0.0.0", "[::]"} {
		if len(address) > len(none) && address[:len(none)] == none && address[len(none)] == ':' {
			return host + address[len(none):]
		}
	}
	return address
}
