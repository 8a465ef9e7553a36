package push

import (
	"context"
	"maps"
	"sync"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

const (
	// abandonRetry is the pause between attempts to reach the broker of a lost client's robot.
	abandonRetry = 500 * time.Millisecond
	// abandonPatience bounds those attempts.
	abandonPatience = time.Hour
)

// velocities are the robots to which a session has sent a plain velocity: one without a duration.
// Only the robot's broker knows whether that still runs.
type velocities struct {
	mu         sync.Mutex
	unanswered map[uint64]string // robots, by number of the command
	answered   map[string]uint64 // by robot, the number of the last command that may have run
	isWatched  bool
}

func isPlainVelocity(m protocol.Command) bool {
	return m.Name == "velocity" && len(m.Args) < 4 && !expiry.MotionOf(sender.Sender{}, m).Halts()
}

// noteCommand records a command that has just been read, if it is a plain velocity.
func (s *session) noteCommand(m protocol.Command, number uint64) {
	if !isPlainVelocity(m) || s.server.lockstep != nil {
		return
	}
	v := &s.velocities
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.unanswered == nil {
		v.unanswered = map[uint64]string{}
		v.answered = map[string]uint64{}
	}
	v.unanswered[number] = m.Robot
	if m.HasPattern() { // a release ends only this session's velocities, so one serves all its patterns
		v.unanswered[number] = "*"
	}
	if !v.isWatched {
		v.isWatched = true
		s.outbox.ping()
		s.server.running.Go(s.watchVelocities)
	}
}

// noteAnswer records the outcome of any command.
func (v *velocities) noteAnswer(number uint64, err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	robot, found := v.unanswered[number]
	delete(v.unanswered, number)
	isRefused := err != nil && protocol.ProblemOf(err).Code == protocol.Overloaded
	if found && mayHaveRun(err) && !isRefused {
		v.answered[robot] = max(v.answered[robot], number)
	}
}

func mayHaveRun(err error) bool {
	if err == nil {
		return true
	}
	code := protocol.ProblemOf(err).Code
	return code != protocol.NotFound && code != protocol.BadMessage && code != protocol.Forbidden
}

// takeAll forgets the velocities, and returns the number of the last one for each robot.
func (v *velocities) takeAll() map[string]uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	last := maps.Clone(v.answered)
	for number, robot := range v.unanswered {
		last[robot] = max(last[robot], number)
	}
	clear(v.answered)
	clear(v.unanswered)
	return last
}

// watchVelocities pings the client until the session ends, because TCP takes minutes to
// report a lost network.
func (s *session) watchVelocities() {
	began := time.Now()
	lastTick := began
	ticker := time.NewTicker(motionPingInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-s.ctx.Done():
			return
		}
		if s.outbox.ended() != nil {
			return
		}
		if time.Since(lastTick) > 2*motionPingInterval { // the broker has stalled, and sent no pings
			began = time.Now()
		}
		lastTick = time.Now()
		if !s.neverReads() {
			s.outbox.ping()
		}
		// A client that follows the broker's clock keeps reading, so it owes even the first pong.
		owesPongs := s.tickets.reports.Load()
		isOverdue := time.Since(began) > maxMotionSilence && s.liveness.isOverdue()
		if isOverdue && (owesPongs || !s.exemptFromPings()) {
			s.abandonVelocities("silent")
		}
	}
}

// isLost reports whether a connection has ended without an orderly close by the client. That
// does not count if the broker has ended it for a shutdown, a takeover or a reload.
func (s *session) isLost() bool {
	endedByBroker := s.outbox.ended().reason == string(protocol.Unavailable) || s.revoked.Load() != nil
	return !s.isOrderly && !endedByBroker
}

// abandonVelocities ends the plain velocities that the session has read so far.
func (s *session) abandonVelocities(reason string) {
	last := s.velocities.takeAll()
	if len(last) > 0 {
		s.server.log.Warn("client is gone, so its velocities without a duration end", "session", s.conn, "remote", s.remoteAddr, "reason", reason)
	}
	for robot, number := range last {
		s.server.running.Go(func() { s.abandonVelocity(robot, number) })
	}
}

// abandonVelocity repeats its release until the robot's broker has it. A late one ends no later motion.
func (s *session) abandonVelocity(robot string, number uint64) {
	from := sender.Sender{ID: s.tickets.id, Release: true, Abandons: number}
	t := &tie{robot: robot, grant: s.credential.Load().grant}
	ctx, cancel := context.WithTimeout(s.server.sessionContext, abandonPatience)
	defer cancel()
	for {
		result, err := s.commandForTie(ctx, t, from, "stop")
		if all, isPattern := result.(protocol.PatternResult); isPattern && err == nil {
			err = temporaryFailure(all)
		}
		if err == nil {
			return
		}
		if !mayHaveRun(err) || ctx.Err() != nil || s.server.isClosing() {
			s.server.log.Warn("the end of a lost client's velocity was not confirmed", "robot", robot, "error", err)
			return
		}
		time.Sleep(abandonRetry)
	}
}

// temporaryFailure returns an error if a command for a pattern has missed a robot that a repetition may reach.
func temporaryFailure(result protocol.PatternResult) error {
	if len(result.Unreachable) > 0 {
		return &protocol.Problem{Code: protocol.Unavailable, Message: "broker " + result.Unreachable[0] + " is unreachable"}
	}
	for _, r := range result.Robots {
		if r.Error != nil && (r.Error.Code == protocol.Unavailable || r.Error.Code == protocol.Overloaded) {
			return &protocol.Problem{Code: r.Error.Code, Message: r.Error.Message}
		}
	}
	return nil
}
