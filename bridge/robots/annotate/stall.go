package annotate

import (
	"sync/atomic"

	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/iface"
)

const (
	// placedDistance, in m or rad, is a change of a stalled robot's true pose that only a placement explains.
	placedDistance = 0.25
	// movesToStall is the number of readings with a velocity after which a stall is of the new motion.
	// The first may be from before the placement.
	movesToStall = 2
	// stallOffset is the place of the stall in the body of a position2d state.
	stallOffset = 6 * 8
)

// oldStall decides whether a simulated base still reports a stall from before it was placed.
// Stage clears the flag only when the robot moves. It has no clock.
type oldStall struct {
	placements *atomic.Uint32            // of its robot
	seen       uint32                    // of those
	verdict    *concurrent.Pointer[bool] // replaces isOld at the next reading, unless it holds nil

	isOld      bool
	wasStalled bool
	wasMoving  bool
	moves      int              // readings with a velocity, since the placement
	rest       player.Transform // its true pose when it was last stalled at rest
	hasRest    bool
}

// take follows a reading. pose is the true pose, if hasPose is set.
func (s *oldStall) take(state *iface.Position2DData, pose player.Transform, hasPose bool) {
	placements := s.placements.Load()
	isPlaced := placements != s.seen
	verdict := s.verdict.Swap(nil)
	if state.Stall == 0 {
		*s = oldStall{placements: s.placements, seen: placements, verdict: s.verdict}
		return
	}
	if verdict != nil && *verdict != s.isOld {
		s.isOld = *verdict
		s.moves = 0
	}
	isMoving := state.Vel != iface.Pose2D{}
	if hasPose && !isMoving {
		distance, angle := apart(s.rest, pose)
		isPlaced = isPlaced || s.hasRest && max(distance, angle) > placedDistance
		s.rest = pose
		s.hasRest = true
	}
	if isPlaced && s.wasStalled {
		s.isOld = true
		s.moves = 0
	}
	if isMoving {
		s.moves++
		s.hasRest = false
	}
	hasTriedMove := s.wasMoving && s.moves >= movesToStall // Stage may publish a velocity before it tries the move
	s.isOld = s.isOld && !hasTriedMove
	s.wasMoving = isMoving
	s.seen = placements
	s.wasStalled = true
}

// Placed reports that a robot's true pose has been set. It is safe for concurrent use.
func (a *Annotator) Placed(robot string) { a.placementsOf(robot).Add(1) }

func (a *Annotator) placementsOf(robot string) *atomic.Uint32 {
	count, _ := a.placements.LoadOrStore(robot, new(atomic.Uint32))
	return count.(*atomic.Uint32)
}

// SetOldStall takes another broker's verdict on the stall of a base, from its next reading on.
// It is safe for concurrent use.
func (a *Annotator) SetOldStall(base player.Addr, isOld bool) { a.verdictOf(base).Store(&isOld) }

func (a *Annotator) verdictOf(base player.Addr) *concurrent.Pointer[bool] {
	verdict, _ := a.verdicts.LoadOrStore(key(base), new(concurrent.Pointer[bool]))
	return verdict.(*concurrent.Pointer[bool])
}

// HasOldStall reports whether a stall was removed from a device's latest reading. Only the handler may call it.
func (a *Annotator) HasOldStall(addr player.Addr) bool {
	if !a.simulated {
		return false
	}
	d := a.devices[key(addr)]
	return d != nil && d.stall != nil && d.stall.isOld
}

// followStall takes a position, after its correction.
func (a *Annotator) followStall(h player.Header, state *iface.Position2DData) {
	if !a.simulated {
		return
	}
	d := a.devices[key(h.Addr)]
	if d == nil || d.Annotation.Replayed {
		return
	}
	if d.stall == nil {
		if a.stalls[key(h.Addr)] == nil {
			a.stalls[key(h.Addr)] = &oldStall{placements: a.placementsOf(d.robot.name), verdict: a.verdictOf(h.Addr)}
		}
		d.stall = a.stalls[key(h.Addr)]
	}
	var pose player.Transform
	hasPose := state.Stall != 0 && d.reported.Source == player.SourceSimulation && !d.reported.Pending
	if hasPose {
		pose = d.reported.Correction.Apply(player.Transform{X: state.Pos.Px, Y: state.Pos.Py, Yaw: state.Pos.Pa})
	}
	d.stall.take(state, pose, hasPose)
}

// clearStall clears the flag in the body of a position2d state.
func clearStall(body []byte) {
	if len(body) >= stallOffset+4 {
		clear(body[stallOffset : stallOffset+4])
	}
}
