package node

import (
	"maps"
	"slices"
	"sync"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/internal/blindness"
	"callboard/bridge/node/internal/warnings"
	"callboard/bridge/overlay/api"
	"callboard/bridge/subscriptions"
	"callboard/subscribe/protocol"
)

// conn is a client's connection.
type conn struct {
	id     api.Conn
	out    clientapi.Outbox
	remote string
	grant  clientapi.Grant     // set by Hello, in the connection's goroutine
	loads  subscriptions.Loads // of that goroutine too

	isAnonymous bool // set by Hello too

	feed     hostapi.Feed // of that goroutine too; nil until it publishes
	warnings warnings.Client

	blind    blindness.Client
	welcomed bool // of the broker's goroutine
}

// connections are the open connections, by number.
type connections struct {
	mu   sync.Mutex
	byID map[api.Conn]*conn
	last api.Conn
}

func (cs *connections) add(out clientapi.Outbox, remote string) api.Conn {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.last++
	cs.byID[cs.last] = &conn{id: cs.last, out: out, remote: remote, blind: blindness.Client{Conn: cs.last}, warnings: warnings.Client{Conn: cs.last, Out: out}}
	return cs.last
}

func (cs *connections) remove(c api.Conn) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	delete(cs.byID, c)
}

func (cs *connections) all() []*conn {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return slices.AppendSeq(make([]*conn, 0, len(cs.byID)), maps.Values(cs.byID))
}

func (cs *connections) find(c api.Conn) *conn {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return cs.byID[c]
}

func (cs *connections) grant(c uint64) clientapi.Grant {
	if found := cs.find(api.Conn(c)); found != nil {
		return found.grant
	}
	return clientapi.Grant{}
}

// gainsFromPacking reports whether a connection's matches are stored, or sent to it packed.
func (cs *connections) gainsFromPacking(c uint64) bool {
	found := cs.find(api.Conn(c))
	if found == nil || !found.isAnonymous {
		return true
	}
	out, mayTakePacked := found.out.(clientapi.PackedOutbox)
	return mayTakePacked && out.TakesPacked()
}

func (cs *connections) remote(c api.ClientInfo) string {
	if found := cs.find(c.Conn); c.Attached && found != nil {
		return found.remote
	}
	return ""
}

// beat sends all connections a heartbeat. Only those that have their welcome learn the term.
// Until then, a takeover can lose the hello that ended another side's sequences, and a client
// that names this term in its next hello would get no gap.
func (cs *connections) beat(m *protocol.Heartbeat) {
	termless := *m
	termless.Term = 0
	for _, c := range cs.all() {
		if c.welcomed {
			c.out.Send(m)
		} else {
			c.out.Send(&termless)
		}
	}
}

func (cs *connections) outbox(c api.Conn) clientapi.Outbox {
	if found := cs.find(c); found != nil {
		return found.out
	}
	return nil
}

func (cs *connections) isOpen(c api.Conn) bool { return cs.find(c) != nil }

func (cs *connections) warned() (all []*warnings.Client) {
	for _, c := range cs.all() {
		all = append(all, &c.warnings)
	}
	return all
}
