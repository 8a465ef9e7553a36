package motion

import (
	"errors"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/player"
)

// Kind is the effect of a command on a device's motion.
type Kind uint8

// The kinds of command.
const (
	Other Kind = iota // leaves the motion unchanged
	Stop
	Velocity
	Goal
)

// Scope says which motions a Stop ends, besides the known ones that drive its device.
type Scope uint8

// The scopes.
const (
	Known  Scope = iota // no others, as for a velocity of zero
	Device              // also goals that drive its device and did not pass through this machine
	Robot               // everything on all of the robot's devices
)

// Command is a message for the robot. Its times are on the clock passed to Next.
type Command struct {
	From     sender.Sender
	Kind     Kind
	Device   player.Addr
	Scope    Scope     // of a Stop
	Expires  time.Time // it never starts at or after this time
	Until    time.Time // end of the motion in real time; zero: none
	Untimed  bool      // of a Velocity: Until is a watchdog, so without a Duration the command timeout applies
	Detached bool      // of a Velocity: it needs no lease
	Awaited  bool      // the sender's later commands wait until Sent is called
	Streamed bool      // its sender expects no reply, and it does not survive a disconnect
	Twist    Twist     // of a Velocity; after Submit, the machine lowers it
	Steering Steering  // of a Velocity
	Opaque   bool      // of kind Other: it may move the robot in an unknown way
	MovesArm bool      // of kind Other: only a hold or the limit of a latching rule refuses it
	Disables bool      // of kind Other: it switches the motors off
	Yields   bool      // it is rejected while a command that does not yield is in control
	// Duration ends a Velocity by the robot's time; 0: none. On a real robot it counts from Issued.
	Duration time.Duration
	Issued   time.Time
	// Route, if set, fills in Device and reports whether the device is
	// reachable. An error rejects the command. It must not block.
	Route   func() (bool, error)
	Payload any        // for the caller
	Arm     *ArmMotion // with MovesArm, what there is to stop afterwards; nil: nothing

	started  bool
	guided   bool // it is a goal for a guide
	released bool // its sender left while it was queued
	resumed  bool // it is the copy of a paused goal
	timeout  bool // Until comes from the command timeout

	repeated   bool // it is a velocity that lasts only while the machine repeats it
	awaitsRest bool // it is a stop that is answered once it is confirmed

	isUnrecorded bool // it starts although its stop could not be recorded
	isFinished   bool // its Duration has ended it
	countdown    countdown

	startedAt time.Time
	latest    time.Time // when the command timeout ends it; zero: none applies
	waitEnd   time.Time // of its program's latest wait for the robot; see NoteWait
	limitedBy []string
	pausedBy  []string
	endedBy   *LimitError // of a goal

	unreached []player.Addr // see Unreached
}

// endAt sets the end of a velocity, unless the command timeout ends it sooner.
func (c *Command) endAt(until time.Time) {
	c.Until = earlier(until, c.latest)
	c.timeout = c.Until.Equal(c.latest)
}

// Started reports whether the command may have reached the robot.
func (c *Command) Started() bool { return c.started }

func (c *Command) moves() bool { return c.Kind == Velocity || c.Kind == Goal }

// Guided reports whether c is a goal for a guide. Its Send runs in the background.
func (c *Command) Guided() bool { return c.guided }

// bounded reports whether c is a motion that must end with a stop. A guide's goal is one,
// because a guide that is closed leaves its base with the last velocity.
func (c *Command) bounded() bool { return c.hasOwnBound() || c.NeedsProgram() }

// hasOwnBound reports whether c would be bounded without the lease of its program.
func (c *Command) hasOwnBound() bool {
	return c != nil && c.moves() && (c.From.Tied || !c.Until.IsZero() || c.Duration > 0 || c.guided || c.repeated)
}

// Reason is the cause of an automatic stop.
type Reason string

// The reasons, as metrics label them.
const (
	Deadline   Reason = "deadline"
	Timeout    Reason = "command_timeout"
	Disconnect Reason = "disconnect"
	Lapsed     Reason = "lease"   // the program was not heard of in time
	Silence    Reason = "silence" // a simulator's readings have stopped
	Reconnect  Reason = "reconnect"
	Takeover   Reason = "takeover"
	Shutdown   Reason = "shutdown"
	BeforeGoal Reason = "goal"
	Failure    Reason = "failure"
	Preempted  Reason = "preempted"            // a guide's base got another command
	Limited    Reason = "limit"                // the motion could not be reduced
	Unknown    Reason = "limit_unknown_motion" // a limit applies, and the robot may be doing anything
	Held       Reason = "hold"
	Requested  Reason = "stop" // part of a stop command, so not counted
)

// Errors with which the machine rejects a command.
var (
	ErrExpired   = errors.New("it expired before it could be sent")
	ErrReplaced  = errors.New("a newer command replaced it before it could be sent")
	ErrAway      = errors.New("the connection to the Player server was lost")
	ErrEnded     = errors.New("the broker is releasing the robot")
	ErrUnsettled = errors.New("it was sent, but the stop for an earlier command may still end it")
)

// Op is an operation that the machine asks its caller to perform.
type Op uint8

// The operations. The caller finishes Fence, Halt, HaltArms, PinJoint, Reduce, Retime, Resend, and Send of a command that is
// not Awaited, before it calls Next again. The others may run in the background. Recall, Park and
// the Send of a guided goal each cancel the previous one of them and wait for its end.
const (
	Wait     Op = iota // until At, if set, or the next event
	Reply              // answer Command with Err
	Fence              // check that this broker is in charge, then call Fenced
	Send               // write Command, then call Sent
	Halt               // write a stop for Device, then call Halted
	Reduce             // write Command again with Twist, then call Reduced
	Retime             // write Timing for Device, then call Retimed
	Confirm            // make a round trip to the Player server, then call Confirmed
	Record             // store Owed durably, then call Recorded
	Recall             // end the goals of Devices, stop the guides and the base, then call Recalled
	Park               // make recalled guides ready for any program's next goal, then call Parked
	Keep               // store Holds durably, then call Kept. The store checks the fence itself
	Resend             // write Command again with Twist, or a stop for Device if it is nil, then call Resent
	HaltArms           // write a stop for each of Parts, then call ArmsHalted
	PinJoint           // write Position as the target of the one joint in Parts, then call JointPinned
	Exit               // the machine has ended
)

// Action is an operation with its arguments.
type Action struct {
	Op       Op
	Command  *Command
	Err      error
	Device   player.Addr
	Devices  []player.Addr
	Parts    []ArmPart
	Position float32 // m or rad
	Reason   Reason
	Owed     bool
	Holds    holds.List
	At       time.Time
	Timing   *Timing // what a Send, Reduce or Retime must first tell the simulator; nil: nothing

	*Reduction // of a Reduce, or of a Send whose velocity is reduced; else nil
}

// Reduction is the velocity to write instead of a command's own.
type Reduction struct {
	Twist     Twist
	LimitedBy []string // names of rules
}

// Rules returns the rules that caused r, which may be nil.
func (r *Reduction) Rules() []string {
	if r == nil {
		return nil
	}
	return r.LimitedBy
}
