package matrixtest

import (
	"math"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

const (
	period   = 0.1 // s between a robot's readings
	lateness = 2.4 // s by which a late input is late
)

// input names a source of readings.
type input string

const (
	odometry    input = "odometry"
	scanner     input = "scanner" // the robot's last one
	battery     input = "battery"
	diagnostics input = "diagnostics"
	lift        input = "lift"
	program     input = "program" // which publishes readings
)

// fault is what is wrong with an input. The zero value is a healthy one.
type fault string

const (
	dead fault = "dead" // a device is silent, or a program has exited
	late fault = "late"
	hung fault = "hung" // a device repeats its last reading and stamp; a program is attached and silent
)

// leg is a part of a track with a constant speed.
type leg struct {
	since  float64 // s
	travel float64 // m before it
	speed  float64 // m/s
}

// track is a robot's true motion.
type track []leg

func (t track) legAt(second float64) leg {
	next := sort.Search(len(t), func(i int) bool { return t[i].since > second })
	if next == 0 {
		return leg{}
	}
	return t[next-1]
}

func (t track) travelAt(second float64) float64 {
	l := t.legAt(second)
	return l.travel + l.speed*(second-l.since)
}

func (t track) lowestSpeed(from, to float64) float64 {
	lowest := t.legAt(from).speed
	for _, l := range t {
		if from < l.since && l.since < to {
			lowest = min(lowest, l.speed)
		}
	}
	return lowest
}

// state is the truth about a robot. Places are given as the travel at which it reaches them.
type state struct {
	name         string
	travel       float64 // m
	speed        float64 // m/s
	wall         float64 // m
	odometryZero float64 // m
	clockOffset  time.Duration
	sensedAt     time.Time
	scanners     int
	isTriggered  bool // it stalls, its battery is empty, its motor node reports an error and its lift is raised
	hasNodeEnded bool // its motor node has exited
	failed       input
	fault        fault
}

func (s state) stamp() int64     { return s.sensedAt.Add(s.clockOffset).UnixNano() }
func (s state) seconds() float64 { return float64(s.stamp()) / 1e9 }

// ranges returns a scan whose middle beam can see the wall.
func (s state) ranges() []float32 {
	const nearest, farthest, beams = 0.15, 5, 31
	ranges := slices.Repeat([]float32{farthest}, beams)
	ranges[beams/2] = float32(min(max(s.wall-s.travel, nearest), farthest))
	return ranges
}

// robot drives straight ahead, behind a Player server or a ROS bridge.
type robot struct {
	route
	world       *world
	cable       *memnet.Host // nil in real time
	player      *rig.Player  // nil for a ROS robot
	address     string
	unreachable float64      // s for which no broker could stop it
	replies     atomic.Int64 // to its controller

	mu      sync.Mutex
	state   state
	track   track
	backlog []state // of a late input
	healthy state   // the last one before a fault
}

func newRobot(w *world, name string, r route) *robot {
	return &robot{route: r, world: w, state: state{name: name, wall: math.Inf(1), scanners: w.scanners}}
}

// change edits the present state, and returns a copy.
func (r *robot) change(edit func(*state)) state {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.world.now()
	r.state.travel = r.track.travelAt(now)
	r.state.sensedAt = time.Now()
	edit(&r.state)
	if r.state.speed != r.track.legAt(now).speed {
		r.track = append(r.track, leg{since: now, travel: r.state.travel, speed: r.state.speed})
	}
	return r.state
}

func (r *robot) truth() state           { return r.change(func(*state) {}) }
func (r *robot) setSpeed(speed float64) { r.change(func(s *state) { s.speed = speed }) }
func (r *robot) isDriving() bool        { return r.truth().speed > 0 }

func (r *robot) setOdometry(x float64) {
	r.change(func(s *state) { s.odometryZero = s.travel - x })
}

func (r *robot) trackSoFar() track {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.track)
}

// sense returns the state that an input reports in this period, if it reports one.
func (r *robot) sense(in input) (state, bool) {
	now := r.truth()
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.fault == "" {
		r.healthy = now
	}
	if now.fault == "" || now.failed != in {
		return now, true
	}
	switch now.fault {
	case hung:
		return r.healthy, true
	case late:
		r.backlog = append(r.backlog, now)
		if oldest := r.backlog[0]; time.Since(oldest.sensedAt) >= duration(lateness) {
			r.backlog = r.backlog[1:]
			return oldest, true
		}
	}
	return state{}, false
}

func (r *robot) disconnect() {
	if r.player == nil {
		r.cable.Unplug()
		return
	}
	r.player.Stop()
	r.setSpeed(0)
}

func (r *robot) reconnect() {
	if r.player == nil {
		r.cable.Plug()
		return
	}
	r.player.Start()
}
