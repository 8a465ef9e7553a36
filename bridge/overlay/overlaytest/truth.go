package overlaytest

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// truth is what the observer knows of a key.
type truth struct {
	last uint64
	life        // the present one
	past []life // those that the source's store has gone back from

	newest  api.Epoch // that the source had when its store went back
	inForce api.Epoch // of a set that has tested a number, the newest

	over bool // it has ended, with its session

	// unknown is set if a move or a change of route lets the source send reused numbers before it hears
	// of its rollback. Only a client's cursor can then reveal it (docs/4-programs/delivery.md#restored-data).
	unknown bool
}

// life is what a key's source has given since its store went back last. What it
// gave before, up to where the store went back to, is in it too.
type life struct {
	numbers   []given // from the first that is not forgotten
	forgotten uint64
	back      uint64 // of a past one: the last number that the next one has too
}

// given is a number, and what it was given as.
type given struct {
	reading string // "": nothing
	names   []protocol.Matched
	by      []*api.Subscription // the versions that matched
	set     api.Epoch           // of the source's set, when it was given
	lost    bool                // given up by the source
	passed  bool                // passed over by the source
}

// is reports whether the number was given.
func (g *given) is() bool { return g.reading != "" }

// given returns what a number was given as.
func (l *life) given(seq uint64) (g given) {
	if seq > l.forgotten && seq-l.forgotten <= uint64(len(l.numbers)) {
		g = l.numbers[seq-l.forgotten-1]
	}
	return g
}

// number is where what is known of a number is kept, which is not forgotten.
func (l *life) number(seq uint64) *given {
	for seq-l.forgotten > uint64(len(l.numbers)) {
		l.numbers = append(l.numbers, given{})
	}
	return &l.numbers[seq-l.forgotten-1]
}

// forget forgets all up to a number.
func (l *life) forget(seq uint64) {
	l.numbers, l.forgotten = l.numbers[min(uint64(len(l.numbers)), seq-l.forgotten):], seq
}

func (t *truth) give(seq uint64, g given) {
	n := t.number(seq)
	g.lost, g.passed = n.lost, n.passed
	t.last, *n = seq, g
	if past := len(t.past) - 1; past >= 0 && t.past[past].back == seq-1 && g.alike(t.past[past].given(seq)) {
		t.past[past].back = seq
	}
}

// alike reports whether two numbers were given alike: a source that starts again ends
// the states that its store has as true, and does so again when that has gone back.
func (g *given) alike(other given) bool {
	return g.is() && g.reading == other.reading && slices.EqualFunc(g.names, other.names, func(a, b protocol.Matched) bool {
		return a.ID == b.ID && (a.State == nil) == (b.State == nil) && (a.State == nil || *a.State == *b.State)
	})
}

// isRetained reports whether the source has given the number, and has not let go of it.
func (g *given) isRetained() bool { return g.is() && !g.lost && !g.passed }

// checkEviction is E1: an overflow takes no state while a later match of every subscriptions waits.
func (t *truth) checkEviction(r *api.GapRecord) {
	if r.Why != api.WhyOverflow {
		return
	}
	isChange := func(s *api.Subscription) bool { return s.Trigger == protocol.TriggerChange }
	isMatch := func(n protocol.Matched) bool { return n.State == nil }
	for seq := r.New; seq <= r.To; seq++ {
		if g := t.given(seq); !g.isRetained() || slices.ContainsFunc(g.names, isMatch) {
			continue
		}
		for later := r.To + 1; later <= t.last; later++ {
			if g := t.given(later); g.isRetained() && len(g.by) > 0 && !slices.ContainsFunc(g.by, isChange) {
				failf("the state with number %d is evicted before the match with number %d", seq, later)
			}
		}
	}
}

func (t *truth) lose(from, to uint64) {
	for seq := max(from, t.forgotten+1); seq <= to; seq++ {
		t.number(seq).lost = true
	}
	t.last = max(t.last, to)
}

func (t *truth) passOver(from, to uint64) {
	for seq := max(from, t.forgotten+1); seq <= to; seq++ {
		t.number(seq).passed = true
	}
}

// at returns a life by its number: past ones from 0, then the present one.
func (t *truth) at(life int) *life {
	if life < len(t.past) {
		return &t.past[life]
	}
	return &t.life
}

// lifeOf returns the newest life in which a number was given as this reading.
func (t *truth) lifeOf(seq uint64, reading string) (life int, found bool) {
	for life = len(t.past); life >= 0; life-- {
		if g := t.at(life).given(seq); g.is() && g.reading == reading {
			return life, true
		}
	}
	return 0, false
}

// common is the highest number that is the same in two lives.
func (t *truth) common(one, other int) uint64 {
	common := ^uint64(0)
	for i := min(one, other); i < max(one, other); i++ {
		common = min(common, t.past[i].back)
	}
	return common
}

// goBack begins another life, which has what was given up to a number.
func (t *truth) goBack(last uint64) {
	t.life.back = last
	t.past = append(t.past, t.life)
	t.life, t.last = life{numbers: slices.Clone(t.numbers[:min(last, uint64(len(t.numbers)))])}, last
}

// lasts returns the last number of each key of a source broker as a store has
// it, by what the store's records say.
func lasts(records []api.Record, source api.BrokerID) (last map[api.Key]uint64, keys map[api.Handle]api.Key) {
	last, keys = map[api.Key]uint64{}, map[api.Handle]api.Key{}
	reach := func(h api.Handle, seq uint64) {
		if k, known := keys[h]; known && k.Source == source {
			last[k] = max(last[k], seq)
		}
	}
	for _, r := range records {
		switch r := r.(type) {
		case *api.EntryRecord:
			keys[r.Handle] = r.Key
			reach(r.Handle, r.Next-1)
		case *api.GivenRecord:
			for _, h := range r.Hits {
				reach(h.Handle, h.Seq)
			}
		case *api.GapRecord:
			reach(r.Handle, r.To)
		}
	}
	return last, keys
}

// anyOver reports whether a key of a source broker has ended with its session.
func (c *cluster) anyOver(source api.BrokerID) bool {
	for k, t := range c.truth { // one is enough, whichever
		if k.Source == source && t.over {
			return true
		}
	}
	return false
}

// leftBehind reports whether an edge that a key's client has left, or is about
// to attach to, has a route for it, or a hello that it has not taken yet. Such an edge may get what a source that has
// gone back gives anew before anybody who knows has told it.
func (c *cluster) leftBehind(k api.Key) bool {
	for _, p := range c.clients {
		for i, x := range c.brokers {
			if p.name != k.Client || i == p.at {
				continue
			}
			_, id := api.ClientOf(p.name)
			says := func(in api.Input) bool { h, hello := in.(*api.Hello); return hello && h.Client == id }
			if slices.ContainsFunc(c.held[i], says) {
				return true
			}
			if r, found := c.brokers[i].b.Route(k); found && r.Down == x.name {
				return true
			}
		}
	}
	return false
}

// handsOver reports whether the answer to a fetch of a key is under way: it may have numbers
// that no broker between the new edge and the source knows of.
func (c *cluster) handsOver(k api.Key) bool {
	ends := func(m api.Message) bool { r, is := m.(*api.ReplayMessage); return is && r.Key == k && r.Last }
	return slices.ContainsFunc(c.ways, func(w *way) bool {
		return slices.ContainsFunc(w.queue[w.first:], func(f frame) bool { return slices.ContainsFunc(f.messages, ends) })
	})
}

// cutOff takes note of a client that attaches to y while another edge has numbers
// of a source's earlier life, of which the source has not heard yet: when the
// client comes back there, nobody can tell whose number it says.
func (c *cluster) cutOff(p *client, y int) {
	for k, t := range c.truth {
		if k.Client != p.name || len(t.past) == 0 {
			continue
		}
		for i, x := range c.brokers {
			if r, found := c.brokers[i].b.Route(k); found && i != y && x.name != k.Source && r.Down == x.name {
				t.unknown = true
			}
		}
	}
}

// servedLate takes note of a source that has gone back and takes a subscribe which is older
// than one that it had, or than the attachment under which the client got its numbers. That
// knows too few of them, and they are given anew.
func (c *cluster) servedLate(k api.Key, epoch api.Epoch) {
	t := c.truth[k]
	if t == nil || len(t.past) == 0 || c.cause == 0 {
		return
	}
	t.unknown = t.unknown || epoch.Compare(t.newest) < 0 || c.overtaken(k, t)
	for _, p := range c.clients {
		if had := p.lives[api.SourceWord(k.Source, k.Stamp)]; p.name == k.Client && had.life < len(t.past) && epoch.Attachment < had.attachment {
			t.unknown = true
		}
	}
}

// overtaken reports whether numbers that a source has gone back from are still under way
// beside the key's route: no broker that its subscribe has passed knows of them.
func (c *cluster) overtaken(k api.Key, t *truth) bool {
	down := map[api.BrokerID]api.BrokerID{}
	for at := k.Source; down[at] == ""; at = down[at] {
		x := c.brokers[slices.IndexFunc(c.brokers, func(x *broker) bool { return x.name == at })]
		r, found := x.b.Route(k)
		if !found {
			break
		}
		down[at] = r.Down
	}
	old := func(m api.Message) bool {
		n, is := m.(*api.NotifyMessage)
		return is && slices.ContainsFunc(n.Hits, func(h api.KeyHit) bool {
			life, given := t.lifeOf(h.Seq, numberOf(n.Reading))
			return h.Key == k && given && life < len(t.past)
		})
	}
	return slices.ContainsFunc(c.ways, func(w *way) bool {
		return down[brokerName(w.from)] != brokerName(w.to) &&
			slices.ContainsFunc(w.queue[w.first:], func(f frame) bool { return slices.ContainsFunc(f.messages, old) })
	})
}

// testedBy returns the epoch of the set that has tested a number; an older one if the matcher
// has not seen the newest yet.
func (c *cluster) testedBy(x *broker, h api.GivenHit, t *truth) api.Epoch {
	if !slices.ContainsFunc(x.installs, func(in *api.Install) bool { return in.Handle == h.Handle && in.Set > h.Revision }) {
		t.inForce = c.epochs[c.keyOf[x.id][h.Handle]]
	}
	return t.inForce
}

// goBack starts a broker with its store as it was after one of its earlier
// steps: somebody has put an old copy of its data in the place of what it had.
func (c *cluster) goBack(i, steps int) {
	x := c.brokers[i]
	at := max(0, len(x.stored)-1-steps)
	if at == len(x.stored) {
		return // it has stored nothing yet
	}
	records := slices.Clone(x.records[:x.stored[at]])
	last, keys := lasts(records, x.name)
	for k, t := range c.truth {
		if k.Source == x.name && t.last > last[k] {
			t.goBack(last[k])
			t.newest = c.epochs[k]
			t.unknown = t.unknown || c.leftBehind(k) || c.handsOver(k)
			c.marks["went back"]++
		}
	}
	c.keyOf[i] = keys
	c.lost[x.name] = true
	c.start(i, records, false)
}
