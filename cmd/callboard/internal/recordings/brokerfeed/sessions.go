package brokerfeed

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// A robot is also reported as away while its broker is only unreachable, and its outages in that time are not
// reported at all. A report can also overtake a backlog. An outage is therefore recorded only on the evidence of the robot's own broker:
//
//   - that broker reports it, and no reading is delayed;
//   - a reading begins another session; or
//   - that broker lists the robot as away, and no reading is in flight.

// startsID is the ID of the subscription that marks the first reading of each session.
const startsID = "starts"

// startsOf returns that subscription. It must precede the others, or its first match would look like a reconnect.
func startsOf(messages callboard.Subscription) callboard.Subscription {
	messages.ID = startsID
	messages.Trigger = protocol.TriggerRising
	return messages
}

func isStart(n *callboard.Notification) bool {
	return slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.ID == startsID })
}

func isOnlyStart(n *callboard.Notification) bool { return len(n.Subscriptions) == 1 && isStart(n) }

// session is what is known of a robot's latest reading, and of the events since.
type session struct {
	hasRead bool
	stamp   float64 // s
	trial   uint32

	hasReturned bool // its broker has reported the end of an outage
	wasSilent   bool // a device has fallen silent
}

// isEndedBy reports whether a reading belongs to another session. A trigger also fires again after a
// reset, a step of the clock or a silence, which the recording shows by themselves.
func (s session) isEndedBy(n *callboard.Notification) bool {
	if !s.hasRead || !isStart(n) {
		return false
	}
	beginsTrial := n.Trial != s.trial && n.Trial != 0
	hasOtherCause := beginsTrial || n.Time < s.stamp || s.wasSilent
	return s.hasReturned || !hasOtherCause
}

// absence is the time for which a robot is reported as away.
type absence struct {
	source       string
	checkedAt    time.Time // of the report, or of the latest list
	isListedAway bool      // then, and no reading has come since
}

// followSession precedes the records of a reading.
func (b *brokerSource) followSession(r *brokerRobot, n *callboard.Notification) {
	b.placeSilences(r)
	if r.session.isEndedBy(n) {
		b.end(r)
	}
	if !r.up {
		b.begin(r)
	}
	if len(n.Messages) > 0 { // otherwise it is from before the recording
		r.session = session{hasRead: true, stamp: n.Time, trial: n.Trial}
	}
	if r.absence != nil {
		r.absence.isListedAway = false
	}
}

// begin records that a robot is up, with its devices.
func (b *brokerSource) begin(r *brokerRobot) {
	if r.state != protocol.RobotUp && !r.isRecorded {
		b.log.Warn("the broker did not list a robot as up; it may be recorded without its world and geometry", "robot", r.name)
	}
	up := recording.Record{Kind: recording.Up}
	for _, d := range r.devices {
		up.Devices = append(up.Devices, d)
	}
	sorting.SortFunc(up.Devices, func(a, b *player.Device) int {
		return int(a.Interf)<<16 + int(a.Index) - int(b.Interf)<<16 - int(b.Index)
	})
	r.up = true
	r.isRecorded = true
	r.current = nil
	r.session = session{}
	clear(r.heard)
	clear(r.readAt)
	b.tell(r, up)
}

// end records the start of an outage, once.
func (b *brokerSource) end(r *brokerRobot) {
	if r.up {
		r.up = false
		b.tell(r, recording.Record{Kind: recording.Down})
	}
}

// state takes what became of a robot.
func (b *brokerSource) state(ctx context.Context, e *callboard.Robot) error {
	r := b.robot(e.Robot.Robot)
	r.brokers[brokerOf(e.Source)] = true
	if e.Device != "" { // the robot goes on
		b.deviceState(r, e)
		return nil
	}
	switch e.State {
	case protocol.RobotUp:
		return b.takeUp(ctx, r, e)
	case protocol.RobotAway:
		r.state = ""
		r.absence = &absence{source: e.Source, checkedAt: time.Now()}
		if isFromOwnBroker(e) && !b.historyOf(e.Source).isDelayed {
			b.end(r)
		}
	case protocol.RobotOverflow:
		rec := recording.Record{Kind: recording.Lost}
		if e.Lost != nil {
			rec.Count = *e.Lost
		}
		b.tell(r, rec)
	}
	return nil
}

// isFromOwnBroker reports whether an event comes from the robot's broker, which gives each a version.
// The others are conclusions of the client's broker.
func isFromOwnBroker(e *callboard.Robot) bool { return len(e.Seen) > 0 }

func (b *brokerSource) takeUp(ctx context.Context, r *brokerRobot, e *callboard.Robot) error {
	r.absence = nil
	r.session.hasReturned = r.session.hasReturned || isFromOwnBroker(e)
	// A list can take seconds, so one serves all robots that came up together.
	isListed := e.Since < r.since+1e-3 && (r.up || r.state == protocol.RobotUp)
	if !isListed {
		if err := b.list(ctx); err != nil {
			return err
		}
	}
	if !r.up {
		b.begin(r)
	}
	return nil
}

// doubtedRobots returns the robots that are up in the recording, but reported as away.
func (b *brokerSource) doubtedRobots() []*brokerRobot {
	return slices.DeleteFunc(b.recordedRobots(), func(r *brokerRobot) bool { return !r.up || r.absence == nil })
}

// confirmOutages records the outages that began while a broker was unreachable, and have not ended.
func (b *brokerSource) confirmOutages(ctx context.Context) {
	var unlisted []*brokerRobot
	for _, r := range b.doubtedRobots() {
		a := r.absence
		switch {
		case !b.historyOf(a.source).hasArrivedUpTo(a.checkedAt, b.received[a.source]):
		case a.isListedAway:
			b.end(r)
		default:
			unlisted = append(unlisted, r)
		}
	}
	if len(unlisted) == 0 || b.list(ctx) != nil { // the next call asks again
		return
	}
	for _, r := range unlisted {
		r.absence.checkedAt = time.Now()
		r.absence.isListedAway = r.state != protocol.RobotUp
	}
}

// confirmLastOutages is confirmOutages for when all readings have arrived.
func (b *brokerSource) confirmLastOutages(ctx context.Context) {
	doubted := b.doubtedRobots()
	if len(doubted) == 0 || b.list(ctx) != nil { // the readings end there in any case
		return
	}
	for _, r := range doubted {
		if r.state == protocol.RobotAway {
			b.end(r)
		}
	}
}
