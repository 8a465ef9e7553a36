package sendqueue

import (
	"bytes"
	"time"

	"callboard/bridge/overlay/api"
)

// A round trip does not show in which direction it has waited, so a broker can compare clocks only
// over a route without a queue. It asks twice. The first call pauses the backlogs of each link that
// it crosses, and their data in flight drains behind it. The second call finds the route empty, and
// ends the pause. Each link is thus idle for about one round trip.

// These start the bodies of the two calls, which are urgent. Any JSON reader skips them.
const (
	PauseMark  = string(UrgentMark) + "\n"
	ResumeMark = string(UrgentMark) + "\r"
)

const (
	// maxPause ends a pause whose second call does not come.
	maxPause = 2 * time.Second
	// Each pause is paid off over pauseCost times its length, and none begins beyond maxPauseDebt.
	// Many brokers thus cannot take more than a tenth of a link's time.
	pauseCost    = 10
	maxPauseDebt = time.Minute
)

// route names the ends of a call.
type route struct{ from, to api.BrokerID }

// pause holds back the backlogs of a queue.
type pause struct {
	routes      map[route]bool // whose second call is awaited; nil without a pause
	lanes       tier           // taken from the regular ones
	began       time.Duration
	paidOffAt   time.Duration
	barredUntil time.Duration
}

func (p *pause) isOn() bool { return p.routes != nil }

func (p *pause) clear() {
	p.routes = nil
	p.lanes = tier{}
}

// notePause begins or ends a pause if a message asks for that. Calls that join a pause do not prolong it.
func (q *Queue) notePause(m api.Message, now time.Duration) {
	if IsCommand(m) { // its controller needs readings, and the window keeps the queues short anyway
		q.endPause(now)
		q.pause.barredUntil = now + commandSpan
		return
	}
	routed, isRouted := m.(*api.RoutedMessage)
	if !isRouted {
		return
	}
	call, isCall := routed.Body.(*api.Call)
	if !isCall {
		return
	}
	p := &q.pause
	ends := route{routed.From, routed.To}
	switch {
	case bytes.HasPrefix(call.Body, []byte(ResumeMark)):
		delete(p.routes, ends)
	case !bytes.HasPrefix(call.Body, []byte(PauseMark)):
	case p.isOn():
		p.routes[ends] = true
	case now >= p.barredUntil && p.paidOffAt-now < maxPauseDebt:
		p.routes = map[route]bool{ends: true}
		q.beginPause(now)
	}
}

func (q *Queue) beginPause(now time.Duration) {
	q.pause.began = now
	q.pause.lanes = q.regular
	q.regular = tier{}
}

func (q *Queue) endPause(now time.Duration) {
	if !q.pause.isOn() {
		return
	}
	for _, l := range q.pause.lanes.ring {
		q.regular.add(l)
	}
	length := min(now-q.pause.began, maxPause)
	q.pause.paidOffAt = max(now, q.pause.paidOffAt) + pauseCost*length
	q.pause.clear()
}

// Wait returns how long Take will find nothing to send, unless messages are added. A caller
// must ask before each Take, because this also ends a pause.
func (q *Queue) Wait(now time.Duration) time.Duration {
	end := q.pause.began + maxPause
	isResumed := len(q.pause.routes) == 0 && !q.HasCall() // a backlog in the second call's round would delay it
	if isResumed || now >= end {
		q.endPause(now)
	}
	hasOtherMessages := len(q.linkStates)+len(q.usage.keeper.released) > 0
	if !q.pause.isOn() || hasOtherMessages || q.nextLane() != nil {
		return 0
	}
	return end - now
}
