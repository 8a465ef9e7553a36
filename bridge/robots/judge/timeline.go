package judge

import (
	"math"

	"callboard/subscribe/condition"
	"callboard/subscribe/input"
)

// instant is a time in s on a monitor's two scales. For a live robot, they are running time and arrival time.
type instant struct {
	elapsed float64 // from the robot's first reading, across connections and clock resets
	shown   float64 // reading time
}

func (t instant) after(seconds float64) instant {
	return instant{t.elapsed + seconds, t.shown + seconds}
}

// timeline joins the times of a robot's connections. Its fields are in s.
type timeline struct {
	now     instant
	running bool    // this connection has a time
	wasAway bool    // the time until then counts
	start   float64 // elapsed before this connection
	step    float64 // the latest advance

	isBetweenTrials bool   // the time until its next connection does not count
	trial           uint32 // of the latest reading

	pauseEnd float64 // elapsed; until then, a long pause of the recording explains an outdated input

	backdating float64 // see takeRetest
	tickTime   float64 // on which ticks age
	tickedUpTo float64 // of a live robot: the running time that it covers

	arrival float64           // of the latest reading
	lost    float64           // arrival time that the stamps of a simulation lack
	missed  []condition.Cause // of messages, since the time last advanced
	gaps    gaps
}

// longPause is the lack of a recorded robot that has no reading for more than input.LongPause.
var longPause = condition.Lack{Cause: condition.Silent, Why: "a long pause or a clock jump"}

// hasTime reports whether a state can be given a time.
func (m *Monitor) hasTime() bool { return m.running || !m.up && !math.IsNaN(m.now.shown) }

func (m *Monitor) restartTimeline() {
	m.wasAway = !m.up
	m.tickedUpTo = math.Inf(-1)
	m.running = m.isLive()
	if m.isLive() {
		m.now.shown = m.config.Clock()
	}
}

// FinishUp follows subscribe.Session.Up of a recorded robot. That ends the states of the previous connection, whose
// time must not be taken for the first time of the new one.
func FinishUp(m *Monitor) { m.running = false }

// advance moves to the present of the robot's record.
func (m *Monitor) advance() {
	m.round++
	if !m.up || m.session == nil || m.isSuspended {
		return
	}
	record := m.session.Inputs()
	now, ok := record.Now()
	if !ok {
		return
	}
	if m.isLive() {
		// Ticks take real time to compute, but do not come while a simulator stands.
		m.tickTime += max(0, min(now-m.now.shown, record.Running()-m.tickedUpTo))
		m.tickedUpTo = max(m.tickedUpTo, record.Running())
		m.now = instant{record.Running(), now}
		return
	}
	shown := now + record.Origin()
	wasRunning := m.running
	if !wasRunning {
		m.resume(now, shown)
	}
	trial := m.session.Trial()
	followsReset := trial != m.trial && trial != 0
	m.trial = trial
	if wasRunning && followsReset { // a recording has no readings of the reset, whose time belongs to no trial
		m.start = m.now.elapsed - now
	}
	next := instant{m.start + now, shown}
	m.leadIn.follow(m.now.elapsed, next)
	if wasRunning && !followsReset && (next.elapsed > m.now.elapsed || record.Arrival() > m.arrival) {
		m.pass(next.elapsed-m.now.elapsed, record.Arrival()-m.arrival)
	}
	m.now = next
	m.tickTime = m.now.elapsed
	m.arrival = record.Arrival()
}

// resume takes the first time of a connection.
func (m *Monitor) resume(now, shown float64) {
	m.running = true
	m.start = m.now.elapsed - now
	if m.wasAway && !m.isBetweenTrials && shown > m.now.shown {
		m.start += shown - m.now.shown
	}
	m.isBetweenTrials = false
}

// pass accounts for the seconds that follow the present, which took longer or shorter to arrive.
func (m *Monitor) pass(seconds, arrivalSeconds float64) {
	if !m.leadIn.isOpen {
		m.lost += arrivalSeconds - seconds
	}
	if seconds > input.LongPause {
		m.pauseEnd = m.now.elapsed + seconds + input.MaxLag // each input needs time for its next reading
	}
	m.noteGap(seconds)
	stalled := arrivalSeconds-seconds > input.MinTimeout/2
	for i := range m.watches {
		switch w := &m.watches[i]; {
		case w.probe == nil:
		case w.due <= m.now.elapsed+seconds:
			m.expire(w)
		case stalled && w.dueInput != nil && w.arrivalDue < m.arrival+arrivalSeconds:
			m.reportStall(w, max(0, w.arrivalDue-m.arrival), arrivalSeconds)
		}
	}
	if seconds > 0 {
		m.step = seconds
		m.accountMissed(seconds)
	}
}

// reportStall reports a time in which nothing arrived from a simulation, although its stamps have
// no gap. It was paused or its link stalled, and either blinds a limit. The times are from now.
func (m *Monitor) reportStall(w *watch, from, to float64) {
	stall := supplyChange{at: m.now.after(from), supply: w.latestSupply(), stall: to - from, stalled: w.dueInput.lack(input.Silent)}
	if to > input.LongPause {
		stall.stalled = longPause
	}
	if w.lateTicks {
		w.backlog = append(w.backlog, stall)
		return
	}
	m.applyStall(w, stall)
}

func (m *Monitor) applyStall(w *watch, c supplyChange) {
	if w.state.Blind() || w.excluded {
		return
	}
	if !m.leadIn.covers(c.at.shown) {
		w.add(c.stalled, c.stall)
		w.stalled += c.stall
	}
	m.notify(w, State{Holds: w.state.Holds, Lack: c.stalled}, c.at.shown)
	m.notify(w, w.state, c.at.shown+c.stall)
}
