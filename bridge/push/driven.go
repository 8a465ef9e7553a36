package push

import (
	"maps"
	"time"

	"callboard/bridge/drive/leases"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

const (
	// searchTime is how long the lease of a velocity that may have started is renewed without a confirmation.
	searchTime = 10 * time.Second
	// maxUnconfirmed is the time after which a running robot may be at another broker than expected.
	maxUnconfirmed = 3 * leases.Interval
	// maxSought bounds the names that are sought one by one.
	maxSought = 4096
	// anyRobot has every broker asked.
	anyRobot = "*"
)

// driven is what a session knows of the robots that its program's leased velocities move.
type driven struct {
	running    map[string]time.Time // by robot, when its velocity was last confirmed
	sought     map[string]time.Time // by name or pattern, until when an unconfirmed velocity may show up
	hasChanged bool                 // running has other robots than at the last takeChange
}

func (d *driven) isEmpty() bool { return len(d.running)+len(d.sought) == 0 }

// resume takes the robots that an earlier connection has reported.
func (d *driven) resume(now time.Time, robots []string) {
	for _, robot := range robots {
		d.confirm(robot, now)
	}
	d.hasChanged = false
}

// searchEverywhere finds the velocities that an earlier connection has sent.
func (d *driven) searchEverywhere(now time.Time) { d.seek(anyRobot, now.Add(leases.Term)) }

// seek has the lease renewed for a name or pattern until some time.
func (d *driven) seek(robots string, until time.Time) {
	if d.sought == nil {
		d.sought = map[string]time.Time{}
	}
	if len(d.sought) >= maxSought {
		robots = anyRobot
	}
	if until.After(d.sought[robots]) {
		d.sought[robots] = until
	}
}

func (d *driven) confirm(robot string, at time.Time) {
	if d.running == nil {
		d.running = map[string]time.Time{}
	}
	before, wasRunning := d.running[robot]
	d.hasChanged = d.hasChanged || !wasRunning
	if at.After(before) {
		d.running[robot] = at
	}
}

func (d *driven) drop(robot string) {
	delete(d.running, robot)
	d.hasChanged = true
}

// noteAnswer takes the outcome of a velocity.
func (d *driven) noteAnswer(now time.Time, m protocol.Command, result any, err error) {
	if err == nil {
		for _, robot := range m.MovedRobots(result) {
			d.confirm(robot, now)
		}
	} else if m.Robot != anyRobot && protocol.ProblemOf(err).Code == protocol.NotFound {
		delete(d.sought, m.Robot)
	}
}

// destinations returns the names and patterns whose brokers need the next renewal.
func (d *driven) destinations(now time.Time) (robots []string) {
	maps.DeleteFunc(d.sought, func(_ string, until time.Time) bool { return now.After(until) })
	isOverdue := false
	for robot, confirmedAt := range d.running {
		robots = append(robots, robot)
		isOverdue = isOverdue || now.Sub(confirmedAt) > maxUnconfirmed
	}
	if isOverdue {
		robots = append(robots, anyRobot)
	}
	for name := range d.sought {
		if _, isListed := d.running[name]; !isListed {
			robots = append(robots, name)
		}
	}
	return robots
}

// takeReport takes a broker's answer to the renewal of some time.
func (d *driven) takeReport(askedAt time.Time, all []leases.Velocity) (interrupted []protocol.Interrupted) {
	for _, v := range all {
		confirmedAt, wasRunning := d.running[v.Robot]
		switch {
		case v.IsRunning:
			d.confirm(v.Robot, askedAt)
		case wasRunning && askedAt.After(confirmedAt): // otherwise it may describe an earlier velocity
			d.drop(v.Robot)
			if v.Interruption != "" {
				interrupted = append(interrupted, protocol.Interrupted{Robot: v.Robot, Reason: v.Interruption})
			}
		}
	}
	return interrupted
}

// dropUnconfirmed follows all answers to the renewal of some time, and gives up the velocities that none has confirmed for a whole lease.
func (d *driven) dropUnconfirmed(askedAt time.Time) (interrupted []protocol.Interrupted) {
	for robot, confirmedAt := range d.running {
		if askedAt.Sub(confirmedAt) > leases.Term {
			d.drop(robot)
			interrupted = append(interrupted, protocol.Interrupted{Robot: robot, Reason: "the robot's broker has restarted, was taken over or is unreachable"})
		}
	}
	return interrupted
}

// takeChange returns the robots with running velocities, if those have changed.
func (d *driven) takeChange() (robots []string, hasChanged bool) {
	if !d.hasChanged {
		return nil, false
	}
	d.hasChanged = false
	return append([]string{}, sorting.Keys(d.running)...), true
}
