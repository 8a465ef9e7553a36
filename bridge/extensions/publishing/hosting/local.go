package hosting

import (
	"cmp"
	"fmt"

	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// maxWaitingBytes bounds the readings that wait for a step, which backpressure cannot slow.
const maxWaitingBytes = 64 << 20

// waitingOverhead is the size in bytes of a waiting reading, apart from its body.
const waitingOverhead = 256

var errTooManyWaiting = &protocol.Problem{Code: protocol.Overloaded,
	Message: fmt.Sprintf("the readings published in one step exceed %d MiB; advance the simulation", maxWaitingBytes>>20)}

// Local accepts published readings without a broker, for one simulated world. It applies
// a broker's checks, and keeps the readings until the next step. It is not safe for concurrent use.
type Local struct {
	Robots *robots.Local
	World  string // of the simulated robots
	Memory int64  // limits.memory; 0: no limit

	ledger       published.Ledger
	sizes        map[localDevice]int64 // of each device's largest reading
	used         int64                 // bytes, of robots and devices
	waiting      []waitingReading
	waitingBytes int
}

type localDevice struct {
	robot string
	addr  player.Addr
}

type waitingReading struct {
	player.Reading
	stamped bool // by its publisher
}

// Accept queues a reading of a session, unless it is a duplicate. It returns the answer
// that a broker would send, or nil if there is none.
func (l *Local) Accept(session string, m *protocol.Publish) any {
	var refusal *protocol.ErrorInfo
	if x, err := published.Parse(m); err != nil {
		refusal = &protocol.ErrorInfo{Code: protocol.BadMessage, Message: err.Error()}
	} else if err := l.enqueue(m.Robot, published.Hash(cmp.Or(m.Publisher, session), m.Robot), x); err != nil {
		refusal = ErrorInfo(err)
	}
	switch {
	case m.ID != "":
		return &protocol.Reply{ID: m.ID, OK: refusal == nil, Error: refusal}
	case refusal != nil:
		return &protocol.Error{Code: refusal.Code, Message: refusal.Message}
	}
	return nil
}

func (l *Local) enqueue(robot string, stream uint64, x *published.Reading) error {
	if x.ID != 0 && l.ledger.Has(stream, x.ID) {
		return nil
	}
	size := waitingOverhead + len(x.Body)
	if l.waitingBytes+size > maxWaitingBytes {
		return errTooManyWaiting
	}
	payload, err := x.Payload()
	if err != nil {
		return err
	}
	device, err := l.open(robot, x)
	if err != nil {
		return err
	}
	l.Robots.NotePublished(payload)
	if x.ID != 0 {
		l.ledger.Add(&published.Receipt{Stream: stream, IDs: []uint64{x.ID}})
	}
	next := waitingReading{Reading: player.Reading{Device: device, Subtype: published.Subtype, Payload: payload, Body: x.Body}}
	if x.Time != nil {
		next.Time = *x.Time
		next.stamped = true
	}
	l.waiting = append(l.waiting, next)
	l.waitingBytes += size
	return nil
}

// open returns a reading's device, and counts its memory.
func (l *Local) open(robot string, x *published.Reading) (*player.Device, error) {
	key := localDevice{robot, x.Addr()}
	growth := max(DeviceSize(x)-l.sizes[key], 0)
	used := l.used + growth
	if !l.Robots.Has(robot) {
		used += RobotMemory + PublisherMemory
	}
	if l.Memory > 0 && used > l.Memory/RobotShare {
		return nil, ErrMemory
	}
	device, err := l.Robots.OpenPublished(robot, l.World, x)
	if err != nil {
		return nil, err
	}
	if l.sizes == nil {
		l.sizes = map[localDevice]int64{}
	}
	l.sizes[key] += growth
	l.used = used
	return device, nil
}

// Take empties the queue. Readings without a time of their own get now, in s.
func (l *Local) Take(now float64) (all []player.Reading) {
	for _, w := range l.waiting {
		if !w.stamped {
			w.Time = now
		}
		all = append(all, w.Reading)
	}
	l.waiting = nil
	l.waitingBytes = 0
	return all
}
