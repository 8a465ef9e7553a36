package motion

import (
	"cmp"
	"time"

	"callboard/bridge/drive/sender"
)

// rivalTime is how long a sender counts as a rival after another has replaced its command.
const rivalTime = 2 * time.Second

// Account describes the latest command that has moved or stopped the robot's wheels.
// No decision depends on it.
type Account struct {
	Kind    Kind // Velocity, Goal or Stop; Other: there has been none
	From    sender.Sender
	Since   time.Time      // from when that sender has sent commands of this kind
	Asked   Twist          // of a Velocity
	Ended   Ending         // of a Velocity or Goal
	Rival   *sender.Sender // another sender, whose command it has replaced
	IsFight bool           // the two have replaced each other's commands
	Limits  []Limit        // in force

	// These describe a motion that has not ended.
	Sent      Twist
	LimitedBy []string
	PausedBy  []string
	IsInDoubt bool // the robot may have lost it with a connection
}

// Ending is the end of a motion without a command.
type Ending struct {
	At     time.Time // zero: it has not ended
	Reason Reason
	Rules  []string // whose limits ended or paused it, if any did

	IsReached bool // its guide had reached the goal before
	WasPaused bool // the goal began to wait At that time, and has not resumed
}

// diary is what an Account needs of the past.
type diary struct {
	latest  *Command
	asked   Twist
	since   time.Time
	sentAt  time.Time
	ended   Ending
	reached *Command // the latest goal that a guide has reached
	rival   *sender.Sender
	rivalAt time.Time
	isFight bool
}

// noteStart takes a command that is being sent, before any limit reduces it.
func (d *diary) noteStart(now time.Time, c *Command) {
	before := d.latest
	isRunning := before != nil && d.ended.At.IsZero()
	if isRunning && before.From.ID != c.From.ID && (before.moves() || now.Sub(d.sentAt) < rivalTime) {
		d.isFight = d.rival != nil && d.rival.ID == c.From.ID && now.Sub(d.rivalAt) < rivalTime
		d.rival = &before.From
		d.rivalAt = now
	}
	if !isRunning || before.From.ID != c.From.ID || before.Kind != c.Kind {
		d.since = now
	}
	d.latest = c
	d.sentAt = now
	d.asked = c.Twist
	d.ended = Ending{}
}

// noteEnding takes the end of a device's motion.
func (m *Machine) noteEnding(now time.Time, before device) {
	if before.motion == nil || before.motion != m.diary.latest || m.diary.ended.Reason == Requested {
		return
	}
	if m.paused != nil {
		m.notePause(now)
		return
	}
	limits := m.limits
	if ending := m.endingLimits(); before.motion.Kind == Goal && len(ending) > 0 {
		limits = ending
	}
	m.diary.ended = Ending{At: now, Reason: cmp.Or(before.due, Preempted), Rules: rulesOf(limits), IsReached: m.diary.reached == before.motion}
}

// notePause takes the beginning of a pause. An Account shows it only if the goal never resumes.
func (m *Machine) notePause(now time.Time) {
	m.diary.ended = Ending{At: now, Reason: Limited, Rules: rulesOf(m.paused.limits), WasPaused: true}
}

// Account returns what explains the robot's motion or rest.
func (m *Machine) Account(now time.Time) Account {
	if goal, rules := m.Paused(); rules != nil {
		return Account{Kind: Goal, From: goal.From, PausedBy: rules, Limits: m.limits}
	}
	c := m.diary.latest
	if c == nil {
		return Account{Limits: m.limits}
	}
	account := Account{Kind: c.Kind, From: c.From, Since: m.diary.since, Asked: m.diary.asked, Ended: m.diary.ended, Limits: m.limits}
	if now.Sub(m.diary.rivalAt) < rivalTime {
		account.Rival = m.diary.rival
		account.IsFight = m.diary.isFight
	}
	for _, d := range m.devices {
		if d.motion == c {
			account.Sent = c.Twist
			account.LimitedBy = c.limitedBy
			account.IsInDoubt = !d.certain
		}
	}
	return account
}
