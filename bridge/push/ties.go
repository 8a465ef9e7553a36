package push

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// takeLease is how long a take outlasts its last renewal.
const takeLease = 1500 * time.Millisecond

// ties are the robots at which a session has a take or a goal. The session polls each with
// sender.Renew, which extends the take and reveals pauses, and releases each when it ends.
type ties struct {
	mu      sync.Mutex
	byRobot map[string]*tie
	closed  bool
}

type tie struct {
	robot string
	from  sender.Sender
	grant clientapi.Grant

	// ties.mu guards these.
	sending  int       // commands in flight
	version  int       // counts their starts and ends, which outdate a renewal
	accepted bool      // one of them has succeeded, so failed renewals are repeated
	takenAt  time.Time // zero: no take
	hasGoal  bool
	pausedBy []string // as last reported
}

// close lets no further tie begin.
func (t *ties) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
}

func isGoal(m protocol.Command) bool { return m.Name == "goal" || m.Name == "goto" }

// sendCommand passes a command without a key to the broker.
func (s *session) sendCommand(ctx context.Context, from sender.Sender, grant clientapi.Grant, m protocol.Command) (any, error) {
	t := s.beginTied(from, grant, m)
	if m.Name == protocol.CommandTake {
		from.Lease = takeLease
	}
	result, err := s.server.config.Broker.Command(sender.With(ctx, from), grant, m)
	s.finishTied(t, m, result, err)
	return result, err
}

// beginTied returns the tie of a take or goal, and nil for other commands. The tie begins
// before the answer, because a take applies before its stop is confirmed.
func (s *session) beginTied(from sender.Sender, grant clientapi.Grant, m protocol.Command) *tie {
	takes := m.Name == protocol.CommandTake
	renewsItself := from.Lease > 0 // a ROS action
	if renewsItself || !takes && !isGoal(m) {
		return nil
	}
	s.ties.mu.Lock()
	defer s.ties.mu.Unlock()
	if s.ties.closed {
		return nil
	}
	if s.ties.byRobot == nil {
		s.ties.byRobot = map[string]*tie{}
	}
	t := s.ties.byRobot[m.Robot]
	if t == nil {
		t = &tie{robot: m.Robot, from: sender.Sender{ID: from.ID, Name: from.Name}, grant: grant}
		s.ties.byRobot[m.Robot] = t
		s.server.running.Go(func() { s.keepTie(t) })
	}
	if takes {
		t.takenAt = time.Now()
		s.outbox.ping()
	}
	t.sending++
	t.version++
	return t
}

// finishTied records the outcome of the command for which beginTied returned t.
func (s *session) finishTied(t *tie, m protocol.Command, result any, err error) {
	if t == nil {
		return
	}
	s.ties.mu.Lock()
	defer s.ties.mu.Unlock()
	t.accepted = t.accepted || err == nil
	t.sending--
	t.version++
	switch {
	case err != nil:
	case isGoal(m):
		t.hasGoal = true
		t.pausedBy = nil
		s.reportPause(t, protocol.PausedBy(result))
	default:
		s.reportCancelled(t, "the robot was taken")
	}
}

// keepTie runs until the robot has nothing of the session, or the session ends.
func (s *session) keepTie(t *tie) {
	ticker := time.NewTicker(motionPingInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if !s.renewTie(t) {
				return
			}
		case <-s.ctx.Done():
			s.releaseTie(t)
			return
		}
	}
}

// renewTie polls the robot's broker once, and reports whether the tie continues.
func (s *session) renewTie(t *tie) bool {
	s.ties.mu.Lock()
	before := *t
	s.ties.mu.Unlock()
	taken := !before.takenAt.IsZero()
	if taken {
		s.outbox.ping()
		if time.Since(before.takenAt) > maxMotionSilence && s.isSilent() {
			s.server.log.Warn("take ended because its client does not answer pings", "session", s.conn, "remote", s.remoteAddr, "robot", t.robot)
			s.releaseTie(t)
		}
	}
	renewal, err := s.askRenewal(t)
	// During a take, Held does not show whether a goal that is no longer paused has resumed.
	goalRuns := true
	if err == nil && taken && renewal.State == sender.Held && before.pausedBy != nil && renewal.PausedBy == nil {
		goalRuns, err = s.followsGoal(t)
	}

	s.ties.mu.Lock()
	defer s.ties.mu.Unlock()
	switch {
	case t.sending > 0 || t.version != before.version:
	case err != nil && t.accepted:
	case renewal.State != sender.Held:
		// A running goal that ends without a reason may have been reached.
		if t.pausedBy != nil || renewal.State == sender.Limited {
			s.reportCancelled(t, endReason(renewal))
		}
		delete(s.ties.byRobot, t.robot)
		return false
	case !goalRuns:
		s.reportCancelled(t, "a stop, a newer motion or a limit ended it")
	default:
		s.reportPause(t, renewal.PausedBy)
	}
	return true
}

// askRenewal returns an error only if a later attempt may succeed.
func (s *session) askRenewal(t *tie) (renewal sender.Renewal, err error) {
	from := t.from
	from.Lease = takeLease
	result, err := s.commandForTie(s.ctx, t, from, sender.Renew)
	if err == nil {
		err = json.Unmarshal(protocol.AppendJSON(nil, result), &renewal)
	} else if problem := protocol.ProblemOf(err); problem.Code != protocol.Unavailable && problem.Code != protocol.Overloaded {
		return sender.Renewal{State: sender.Lapsed, Reason: problem.Message}, nil
	}
	return renewal, err
}

func endReason(r sender.Renewal) string {
	if r.State == sender.Replaced {
		return "a stop or a newer motion replaced it"
	}
	return cmp.Or(r.Reason, "the robot's broker no longer has it")
}

// followsGoal reports whether the robot is listed as driving to a goal.
func (s *session) followsGoal(t *tie) (bool, error) {
	ctx, cancel := context.WithTimeout(s.ctx, motionPingInterval) // the take must not lapse meanwhile
	defer cancel()
	list, err := s.server.config.Broker.List(ctx, "robots", clientapi.Grant{Robots: []string{t.robot}})
	if err != nil {
		return false, err
	}
	list, unlisted := clientapi.SplitList(list)
	type entry struct{ Driver struct{ Command string } }
	var entries []entry
	err = json.Unmarshal(protocol.AppendJSON(nil, list), &entries)
	if len(entries) == 0 && len(unlisted) > 0 {
		return false, fmt.Errorf("brokers %v did not list their robots in time", unlisted)
	}
	return slices.ContainsFunc(entries, func(e entry) bool { return isGoal(protocol.Command{Name: e.Driver.Command}) }), err
}

// releaseTie turns the session's take into a plain hold, and cancels its paused goal.
func (s *session) releaseTie(t *tie) {
	from := t.from
	from.Release = true
	if _, err := s.commandForTie(s.server.sessionContext, t, from, "stop"); err != nil {
		s.server.log.Info("the end of a client's take or goal was not confirmed", "robot", t.robot, "error", err)
	}
}

func (s *session) commandForTie(ctx context.Context, t *tie, from sender.Sender, name string) (any, error) {
	ctx, cancel := context.WithTimeout(sender.With(ctx, from), takeLease)
	defer cancel()
	return s.server.config.Broker.Command(ctx, t.grant, protocol.Command{Robot: t.robot, Name: name, TTL: takeLease.Seconds()})
}

// reportPause notifies the client if the rules that pause its goal have changed. ties.mu is held.
func (s *session) reportPause(t *tie, rules []string) {
	if slices.Equal(t.pausedBy, rules) {
		return
	}
	t.hasGoal = true
	t.pausedBy = rules
	news := &protocol.Goal{Robot: t.robot, State: protocol.GoalPaused, PausedBy: rules}
	if rules == nil {
		news.State = protocol.GoalResumed
	}
	s.outbox.Send(news)
}

// reportCancelled notifies the client if it had a goal. ties.mu is held.
func (s *session) reportCancelled(t *tie, reason string) {
	if t.hasGoal {
		s.outbox.Send(&protocol.Goal{Robot: t.robot, State: protocol.GoalCancelled, Reason: reason})
	}
	t.hasGoal = false
	t.pausedBy = nil
}
