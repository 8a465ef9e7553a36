package proximity

import (
	"cmp"
	"math"
	"time"

	"callboard/subscribe/input"
)

// maxQueued bounds the ticks that a robot can be ahead of its timeline.
const maxQueued = 1 << 16

// sample is a pose at a time in µs. An x of NaN marks the robot as absent from then on.
type sample struct {
	time      int64
	x, y, yaw float64
	shift     int64 // included in time
	valid     int64 // µs for which it is fresh
	due       int64 // when its successor is; Never if it is late itself
	epoch     uint32
	parked    bool // it holds beyond that while the robot is up
	passive   bool // see Pose
	resetting bool // likewise
}

// placed reports whether squared distances to the sample are finite.
func (s *sample) placed() bool { return math.Abs(s.x) < 1e150 && math.Abs(s.y) < 1e150 }

// mark records when a robot's clock reached a tick.
type mark struct {
	tick int64
	at   time.Duration
}

// track is a robot's poses on one timeline.
type track struct {
	robot  string
	member *member
	line   *timeline

	latest, previous int64         // µs, the times of its last two poses
	period           input.Period  // of its poses
	declaredPeriod   float64       // see Report.Period
	valid            int64         // of the latest pose
	through          int64         // µs; see Report
	advanced         time.Duration // when latest last changed

	left    bool   // the robot is away, or on another timeline
	behind  bool   // its latest pose was stale on arrival
	shown   bool   // it is in the latest frame
	passive bool   // see Pose
	origin  *track // on its previous timeline, until it is in a frame of this one

	current sample   // the latest at or before the last closed tick
	queue   []sample // later ones, the last of each tick
	marks   []mark   // of open ticks
}

// assumedPeriod, in s, applies until a robot's second pose.
const assumedPeriod = 1

// validity returns the µs for which the next pose of a robot with a period is fresh.
func (s *Stage) validity(of *input.Period, declared float64) int64 {
	if !s.config.Adaptive {
		return s.stale
	}
	period := math.Round(1e6 * cmp.Or(of.Seconds(), assumedPeriod))
	if declared > 0 {
		period = math.Round(1e6 * declared)
	}
	return max(s.stale, 3*int64(min(period, float64(s.horizon))))
}

// unpark makes a parked robot's pose expire as if it had been reported in motion just now.
func (t *track) unpark() {
	if last := t.newest(); last.parked {
		last.parked = false
		last.valid = max(last.valid, max(t.line.front, t.line.standing)+t.line.stage.stale-last.time)
	}
}

// holds reports whether a sample of the track places the robot at a tick.
func (t *track) holds(c *sample, tick int64) bool {
	age := tick - c.time
	if t.left && len(t.queue) == 0 { // it is on another timeline
		return age <= t.line.stage.stale && c.placed()
	}
	return (age <= c.valid || c.parked) && c.placed()
}

// push queues a sample. It replaces those of the same tick and of later ones.
func (t *track) push(s sample, c *Config) {
	n := len(t.queue)
	for n > 0 && t.queue[n-1].time > c.Floor(s.time-1) {
		n--
	}
	t.queue = append(t.queue[:min(n, maxQueued)], s)
}

// newest returns the last sample.
func (t *track) newest() *sample {
	if n := len(t.queue); n > 0 {
		return &t.queue[n-1]
	}
	return &t.current
}

// advance moves the track to a tick.
func (t *track) advance(tick int64) {
	for len(t.queue) > 0 && t.queue[0].time <= tick {
		t.current = t.queue[0]
		t.queue = pop(t.queue)
	}
	for len(t.marks) > 0 && t.marks[0].tick <= tick {
		t.marks = pop(t.marks)
	}
}

// pop removes the first element. A short queue keeps its array.
func pop[T any](queue []T) []T {
	if len(queue) > 8 {
		return queue[1:]
	}
	return queue[:copy(queue, queue[1:])]
}

// setBehind updates the flag and the timeline's count of it.
func (t *track) setBehind(behind bool) {
	if behind && !t.behind {
		t.line.behind++
	} else if t.behind && !behind {
		t.line.behind--
	}
	t.behind = behind
}

// leave stops the timeline from waiting for the robot. Its queued poses still count.
func (t *track) leave() {
	t.setBehind(false)
	t.left = true
	t.line.members--
}
