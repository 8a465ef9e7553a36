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

// maxPause ends a pause whose second call does not come.
const maxPause = 2 * time.Second

// route names the ends of a call.
type route struct{ from, to api.BrokerID }

// pause holds back the backlogs of a queue.
type pause struct {
	routes map[route]bool // whose second call is awaited
	until  time.Duration
}

func (p *pause) isOn() bool { return len(p.routes) > 0 }

// note starts or ends a pause if a message asks for that. Calls that join a pause do not prolong it.
func (p *pause) note(m api.Message, now time.Duration) {
	routed, isRouted := m.(*api.RoutedMessage)
	if !isRouted {
		return
	}
	call, isCall := routed.Body.(*api.Call)
	if !isCall {
		return
	}
	switch {
	case bytes.HasPrefix(call.Body, []byte(ResumeMark)):
		delete(p.routes, route{routed.From, routed.To})
	case bytes.HasPrefix(call.Body, []byte(PauseMark)):
		if !p.isOn() {
			p.routes = map[route]bool{}
			p.until = now + maxPause
		}
		p.routes[route{routed.From, routed.To}] = true
	}
}

// Wait returns how long Take will find nothing to send, unless messages are added. A caller
// must ask before each Take, because this also ends a pause that has lasted too long.
func (q *Queue) Wait(now time.Duration) time.Duration {
	if now >= q.pause.until {
		q.pause = pause{}
	}
	hasOtherMessages := len(q.linkStates)+len(q.usage.keeper.released) > 0
	if !q.pause.isOn() || hasOtherMessages || q.nextLane() != nil {
		return 0
	}
	return q.pause.until - now
}
