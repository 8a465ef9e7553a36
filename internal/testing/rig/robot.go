package rig

import (
	"slices"
	"sync"
	"time"

	"callboard/player/server"
)

// Robot is a base that drives along x, and knows where it truly is. It has no watchdog, so
// it keeps its velocity when its clients leave. The zero value stands at 0 and has no laser.
// Change its fields only while no Player serves it.
type Robot struct {
	Index       uint16  // of its position2d, and of its first laser and bumper
	Driver      string  // name of its devices' driver; default "p2os"
	Lasers      int     // all look ahead
	Bumpers     int     // each has one switch
	Wall        float64 // m, the x of a wall across its route; 0: none
	OnTreadmill bool    // it stays in place whatever its speed
	TurnRate    float64 // rad/s that it reports; with one, it never counts as parked

	publisher server.Publisher

	mu        sync.Mutex
	x         float64 // m, at placedAt
	placedAt  time.Time
	commands  []Command
	isStalled bool
	isCovered bool
	isPressed bool // its bumpers
	isMuted   bool // its bumpers send nothing
	isSilent  bool // all its devices send nothing
	laserLag  time.Duration
	openedAt  time.Time
	departed  []server.Client
}

// Command is a velocity that reached a Robot.
type Command struct {
	Speed float64 // m/s
	From  server.Client
	At    time.Time
}

// X returns the robot's true position, in m.
func (r *Robot) X() float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.position()
}

func (r *Robot) position() float64 {
	if r.OnTreadmill {
		return r.x
	}
	return r.x + r.speed()*time.Since(r.placedAt).Seconds()
}

// Place carries the robot to x, in m.
func (r *Robot) Place(x float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.x = x
	r.placedAt = time.Now()
}

// Speed returns the speed of the robot's wheels, in m/s.
func (r *Robot) Speed() float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.speed()
}

func (r *Robot) speed() float64 {
	if len(r.commands) == 0 {
		return 0
	}
	return r.commands[len(r.commands)-1].Speed
}

// IsStopped reports whether the robot's last command was a stop.
func (r *Robot) IsStopped() bool { return len(r.Commands()) > 0 && r.Speed() == 0 }

// HasMoved reports whether the robot's speed was ever other than 0.
func (r *Robot) HasMoved() bool {
	return slices.ContainsFunc(r.Commands(), func(c Command) bool { return c.Speed != 0 })
}

// Commands returns all velocities that the robot has received.
func (r *Robot) Commands() []Command {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.commands)
}

// Speeds returns the speeds of Commands.
func (r *Robot) Speeds() []float64 {
	var speeds []float64
	for _, c := range r.Commands() {
		speeds = append(speeds, c.Speed)
	}
	return speeds
}

// ReportStall sets the stall flag of the robot's odometry.
func (r *Robot) ReportStall(isStalled bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isStalled = isStalled
}

// DelayLastLaser makes the scans of the robot's last laser arrive late.
func (r *Robot) DelayLastLaser(lag time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.laserLag = lag
}

// CoverLastLaser makes every range of the robot's last laser 0.08 m, or ends that.
func (r *Robot) CoverLastLaser(isCovered bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isCovered = isCovered
}

func (r *Robot) hasCover(laser int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isCovered && laser == r.Lasers-1
}

// PressBumpers presses or releases all of the robot's bumpers.
func (r *Robot) PressBumpers(isPressed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isPressed = isPressed
}

func (r *Robot) bumperSwitches() []uint8 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isPressed {
		return []uint8{1}
	}
	return []uint8{0}
}

// MuteBumpers ends the readings of the robot's bumpers, as if they reported only changes, or resumes them.
func (r *Robot) MuteBumpers(isMuted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isMuted = isMuted
}

func (r *Robot) reportingBumpers() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isMuted {
		return 0
	}
	return r.Bumpers
}

// OpenedAt returns when a device last got its first client.
func (r *Robot) OpenedAt() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.openedAt
}

// HasLeft reports whether a client has closed a device or disconnected.
func (r *Robot) HasLeft(c server.Client) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Contains(r.departed, c)
}

// Mute makes all devices drop their readings, or send again.
func (r *Robot) Mute(isMuted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isSilent = isMuted
}

func (r *Robot) sendsNothing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isSilent
}
