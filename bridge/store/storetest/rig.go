package storetest

import (
	"encoding/json"
	"fmt"

	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Rig is a broker with a matcher that is always up to date, and clients that say
// little.
type Rig struct {
	Broker  *overlay.Broker
	now     api.Instant
	stored  func([]api.Record)
	sets    map[api.Handle]uint64
	order   []api.Handle
	outputs []string
}

func newBroker(t TB) *overlay.Broker {
	b, err := overlay.New(api.Config{ID: "b1", Window: 3, Inbox: api.Limits{Count: 8}})
	if err != nil {
		t.Fatalf("%v", err)
	}
	return b
}

// Begin starts a broker with what earlier lives have left. Each step's records go
// to stored.
func Begin(t TB, now api.Instant, records []api.Record, lost bool, stored func([]api.Record)) *Rig {
	b := newBroker(t)
	b.Step(now, &api.Restore{Records: Clone(records)})
	return start(b, now, lost, stored)
}

// start begins the life of a broker that has been restored.
func start(b *overlay.Broker, now api.Instant, lost bool, stored func([]api.Record)) *Rig {
	r := &Rig{Broker: b, now: now, stored: stored, sets: map[api.Handle]uint64{}}
	r.Step(&api.Start{StoreLost: lost})
	r.Step(&api.Advertise{Robot: "r0"})
	return r
}

// Step has the broker take an input in, one millisecond after the last.
func (r *Rig) Step(in api.Input) {
	r.now += 1000
	r.Broker.Step(r.now, in)
	r.stored(r.Broker.Records())
	var answers []api.Input
	for _, o := range r.Broker.Outputs() {
		switch o := o.(type) {
		case *api.Install:
			if _, known := r.sets[o.Handle]; !known {
				r.order = append(r.order, o.Handle)
			}
			r.sets[o.Handle] = o.Set
			a := &api.Installed{Handle: o.Handle, Set: o.Set, Robots: map[string]int{}}
			for _, id := range o.Count {
				a.Robots[id] = 1
			}
			answers = append(answers, a)
		case *api.Notify:
			r.outputs = append(r.outputs, fmt.Sprintf("notify %d %s %d+%d %s %s", o.Conn, o.Source, o.Seq, o.Skipped, o.Reading.JSON, text(o.Subscriptions)))
		case *api.Send:
			r.outputs = append(r.outputs, fmt.Sprintf("%d %s", o.Conn, text(o.Message)))
		}
	}
	for _, a := range answers {
		r.Step(a)
	}
}

func text(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// Publish hands a reading to all, which names subscriptions; the second of them
// is one to changes.
func (r *Rig) Publish(n int, ids ...string) {
	reading := &api.Reading{Robot: "r0", Interface: "laser", Time: float64(n), JSON: fmt.Appendf(nil, `{"n":%d}`, n)}
	m := &api.Matched{Reading: reading}
	state := n%3 != 0
	for _, h := range r.order {
		hit := api.Hit{Handle: h, Set: r.sets[h]}
		for i, id := range ids {
			name := protocol.Matched{ID: id}
			if i == 1 {
				name.State, name.Values = &state, []byte(`{"v":1}`)
			}
			hit.Names = append(hit.Names, name)
		}
		m.Hits = append(m.Hits, hit)
	}
	r.Step(m)
}

// Subscription returns one.
func Subscription(id, keep string) *api.Subscription {
	return &api.Subscription{
		Subscription: protocol.Subscription{ID: id, Condition: "laser.min < 1", Keep: keep, Select: map[string]string{"v": "1"}},
		Allowed:      []string{"r*"}, Needs: [][]string{{"laser", "ranger"}},
	}
}

// Clone copies records, which a broker's next step overwrites. Readings are copied,
// too: whoever is given them counts who holds them.
func Clone(records []api.Record) []api.Record {
	own := func(r *api.Reading) *api.Reading {
		return &api.Reading{Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, JSON: r.JSON, Messages: r.Messages, Turn: r.Turn, Trial: r.Trial}
	}
	all := make([]api.Record, len(records))
	for i, r := range records {
		switch r := r.(type) {
		case *api.GivenRecord:
			all[i] = &api.GivenRecord{Reading: own(r.Reading), At: r.At, Hits: append([]api.GivenHit{}, r.Hits...)}
		case *api.StateRecord:
			copied := *r
			copied.Reading = own(r.Reading)
			all[i] = &copied
		default:
			all[i] = r
		}
	}
	return all
}

// Finds returns what a broker that begins with these records has, and sends to its
// clients when they come back.
func Finds(t TB, now api.Instant, records []api.Record, lost bool) []string {
	return finds(Begin(t, now, records, lost, func([]api.Record) {}))
}

func finds(r *Rig) []string {
	r.now += 10 * api.Instant(api.Second)
	for i, c := range r.Broker.Clients() {
		h := &api.Hello{Conn: api.Conn(1000 + i), Client: c.Client, Session: c.Session, Num: map[string]uint64{}}
		for _, s := range c.Sources {
			h.Num[s.Source] = s.Num
		}
		for _, s := range c.Subscriptions {
			h.Subscriptions = append(h.Subscriptions, s.Subscription)
		}
		r.outputs = append(r.outputs, fmt.Sprintf("%+v", c.Sources))
		r.Step(h)
		for range 20 { // acknowledge all that comes
			info, _ := r.Broker.Client(h.Conn)
			for _, s := range info.Sources {
				r.Step(&api.Ack{Conn: h.Conn, Source: s.Source, Num: s.Num + uint64(s.Sent)})
			}
		}
	}
	return r.outputs
}
