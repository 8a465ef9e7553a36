package frame

import (
	"math"
	"slices"
	"unsafe"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
)

// Where brokers move, link states are nearly all that is sent beside readings, and most differ
// from their broker's last one in costs only. Such a one is an array of three: the broker, by
// how much its number has grown, and the costs.

// What an end remembers of link states: of so many brokers, with so many neighbours at most.
const (
	maxStates     = 1024
	maxNeighbours = 64
)

// states are the last link states of a session, by broker. Both ends keep them alike.
type states map[api.BrokerID]api.LinkState

// keep remembers a message if it is a link state, and there is room for it.
func (all states) keep(m api.Message) {
	s, is := m.(*api.LinkState)
	if !is || s == nil || len(s.Neighbours) == 0 || len(s.Neighbours) > maxNeighbours || len(s.URL) > maxName || tooLong(s.Broker) || tooLong(s.Named) || slices.ContainsFunc(s.Neighbours, tooLong) {
		return
	}
	if _, known := all[s.Broker]; known || len(all) < maxStates {
		all[s.Broker] = api.LinkState{Number: s.Number, Neighbours: s.Neighbours, URL: s.URL, Elects: s.Elects, Named: s.Named}
	}
}

func tooLong(id api.BrokerID) bool { return len(id) > maxName }

// costs writes a message if it is a link state that is like its broker's last but for the costs.
// It reports whether it has.
func (e *Encoder) costs(m api.Message) bool {
	s, is := m.(*api.LinkState)
	if !is || s == nil {
		return false
	}
	last, known := e.states[s.Broker]
	if !known || s.Number < last.Number || s.URL != last.URL || s.Elects != last.Elects || s.Named != last.Named || !slices.Equal(s.Neighbours, last.Neighbours) {
		return false
	}
	e.b = append(e.b, cborhead.Array|3)
	e.name(string(s.Broker))
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, s.Number-last.Number)
	putList(e, s.Costs, func(e *Encoder, c *api.Cost) { e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(*c)) })
	return true
}

// costs reads the next message if it is such a link state; else it returns nil.
func (d *Decoder) costs() *api.LinkState {
	if d.rest() == 0 || d.peek() != cborhead.Array|3 {
		return nil
	}
	d.at++
	broker := api.BrokerID(d.name())
	s, known := d.states[broker]
	if !known {
		d.fail("link costs of %.200q, which were not defined", broker)
	}
	d.charge(int(unsafe.Sizeof(s)) + len(s.Neighbours)*int(unsafe.Sizeof(broker)))
	s.Broker, s.Number = broker, s.Number+d.uint(math.MaxUint64-s.Number)
	if !d.null() {
		s.Costs = make([]api.Cost, d.length(1, int(unsafe.Sizeof(api.Cost(0)))))
	}
	for i := range s.Costs {
		s.Costs[i] = api.Cost(d.uint(math.MaxUint64))
	}
	return &s
}
