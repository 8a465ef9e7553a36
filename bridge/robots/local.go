package robots

import (
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/pilot"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// Local commands robots of a simulation in the same process. It applies a broker's checks
// and runs its motion owner, synchronously and on simulated time. The zero value has no
// robots and is at time 0. It is not safe for concurrent use.
type Local struct {
	// Latching returns the latching rules whose conditions are true for a robot. nil: none are.
	Latching func(robot string) []string

	// Settings returns the settings for a robot's published devices. nil: there are none.
	Settings func(robot string) config.Robot

	now    time.Duration
	robots []*pilot.Local // a fixed order keeps runs deterministic
	byName map[string]*pilot.Local

	published       map[string]*localPublished // by robot
	publishedRobots int                        // that are not simulated
	fields          fields
}

// Add adds a robot. handle applies a Player command or request
// at once. It returns the decoded answer, and false for a refusal.
func (l *Local) Add(name string, settings config.Robot, devices []*player.Device, handle func(h player.Header, body any) (answer any, ok bool)) {
	if l.byName == nil {
		l.byName = map[string]*pilot.Local{}
	}
	r := pilot.NewLocal(settings, devices, handle)
	l.robots = append(l.robots, r)
	l.byName[name] = r
}

// Advance sets the simulated time, and sends the automatic stops that are due.
func (l *Local) Advance(to time.Duration) {
	l.now = to
	for _, r := range l.robots {
		r.Advance(to)
	}
}

// Command carries out a command of a connection, with the results and errors of
// Robots.Command. It never waits, so a valid ttl has no effect.
func (l *Local) Command(connection string, m protocol.Command) (any, error) {
	if m.Name == protocol.CommandForget {
		return nil, fail(protocol.NotFound, "nothing to forget: the robots and devices of a run stay until it ends")
	}
	if m.Name == protocol.CommandReset {
		return nil, fail(protocol.Conflict, "reset does not work in callboard run, where each run is one trial; repeat the run with --seeds")
	}
	if r := l.byName[m.Robot]; r != nil {
		return r.Command(l.now, connection, m, l.Latching)
	}
	if l.published[m.Robot] != nil {
		return nil, takesNoCommands(m.Robot)
	}
	return nil, noRobot(m.Robot)
}

// Forward carries out a Player program's command or request, with the checks of
// Robots.Forward. body is the decoded message, and may be modified. The robot must have been added.
func (l *Local) Forward(connection, robot string, h player.Header, body any) (answer any, err error) {
	return l.byName[robot].Forward(l.now, connection, h, body)
}

// Release stops a robot's motions that need a connection. With devices, it stops only those that were forwarded to them.
func (l *Local) Release(connection, robot string, devices ...player.Addr) {
	l.byName[robot].Release(l.now, connection, devices...)
}

// NoteWait restarts the command timeout of a connection's velocity at a simulated time. The robot must have been added.
func (l *Local) NoteWait(at time.Duration, connection, robot string) {
	l.byName[robot].NoteWait(at, connection)
}

// VelocityOf describes a connection's latest velocity. The robot must have been added.
func (l *Local) VelocityOf(connection, robot string) leases.Velocity {
	v := leases.Velocity{Robot: robot}
	v.IsRunning, v.Interruption = l.byName[robot].VelocityOf(connection)
	return v
}

// Correct returns the payload of a reading as a broker passes it on: a planner's goal that the
// motion owner has ended is neither valid nor done. It does not modify payload.
func (l *Local) Correct(robot string, device player.Addr, payload any) any {
	if _, isPlanner := payload.(*iface.PlannerData); !isPlanner || l.byName[robot] == nil {
		return payload
	}
	return l.byName[robot].Correct(device, payload)
}

// SetRules takes the rules that Restrict names. The limit of one with a latch also refuses arm
// commands. The robot must have been added.
func (l *Local) SetRules(robot string, rules []config.Rule) {
	l.byName[robot].SetLatches(latchesOf(rules, robot))
}

// Restrict replaces the limits in force on a robot, and reduces its velocity at once.
// The robot must have been added.
func (l *Local) Restrict(robot string, holds []Hold) {
	l.byName[robot].Restrict(l.now, limitsOf(holds))
}

// PausedBy returns the rules that have paused a robot's goal. The robot must have been added.
func (l *Local) PausedBy(robot string) []string { return l.byName[robot].PausedBy() }

// Latch holds a robot on behalf of a rule. The robot must have been added.
func (l *Local) Latch(robot, rule string) { l.byName[robot].Latch(l.now, rule) }

// Held returns a robot's hold, in simulated time, or nil. The robot must have been added.
func (l *Local) Held(robot string) *protocol.Hold { return l.byName[robot].Hold() }
