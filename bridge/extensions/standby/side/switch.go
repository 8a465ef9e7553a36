package side

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/pair"
)

// switchWait is how long a switch waits for commands, and then for the other side to answer.
const switchWait = 2 * time.Second

// These limit the handover of a side that stops. They leave time for the rest of the shutdown,
// because serve exits 5 s after the signal.
const (
	handOverTime  = 3 * time.Second // from the signal
	minAnswerTime = time.Second     // for the standby, even if drain has used up handOverTime
)

// errLeft ends the work of a side that has stepped down in order to stop.
var errLeft = errors.New("this side has left the pair")

// leave hands over if this side is active, and warns if that fails.
func (s *side) leave() {
	s.isLeaving.Store(true)
	if now, _ := s.pair.Status(); !now.Active {
		return
	}
	if err := s.handOver(); err != nil {
		s.log.Warn("stopping without a confirmed handover; the pair may have no active side until this one starts again", "cause", err)
	}
}

// handOver switches, and waits until the other side is active, which needs this side's vote.
func (s *side) handOver() error {
	deadline := time.Now().Add(handOverTime)
	resume := s.drain()
	defer resume()
	_ = s.pair.Switch() // the status tells the outcome, also if another switch came first
	return s.awaitHandover(max(time.Until(deadline), minAnswerTime))
}

// awaitHandover returns an error unless the other side becomes active in time.
func (s *side) awaitHandover(answerTime time.Duration) error {
	isHandedOver := func(now pair.Status) bool { return !now.Active && now.Serves }
	isAlone := func(now pair.Status) bool { return now.Active && now.Stands != standby.Both }
	s.await(answerTime, func(now pair.Status) bool { return isHandedOver(now) || isAlone(now) })
	switch now, _ := s.pair.Status(); {
	case isHandedOver(now):
		return nil
	case isAlone(now):
		return errors.New("the standby is not in sync")
	default:
		return errors.New("the standby did not answer in time")
	}
}

// switchOver has the other side go on, while this one becomes the standby.
func (s *side) switchOver() error {
	resume := s.drain()
	defer resume()
	if err := s.pair.Switch(); err != nil {
		return err
	}
	if err := s.awaitHandover(switchWait); err != nil {
		return fmt.Errorf("the switch is not confirmed: %w; check both sides with `callboard standby status`", err)
	}
	return nil
}

// drain prepares a switch: it waits for the commands in flight (P1), and stops the motions that
// need a broker. New commands are refused until resume is called.
func (s *side) drain() (resume func()) {
	now, _ := s.pair.Status()
	l := s.env.Process.Active()
	if l == nil || now.Stands != standby.Both {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(context.Background(), switchWait)
	defer cancel()
	resumeCommands := l.Node().Drain(ctx)
	resumeMotions := l.Robots().BeginHandover()
	return func() {
		resumeMotions()
		resumeCommands()
	}
}

// await checks the pair's status at each change and heartbeat until holds reports true, or the time is over.
func (s *side) await(most time.Duration, holds func(pair.Status) bool) {
	looks := time.NewTicker(seconds(s.env.Config.Standby.Heartbeat))
	defer looks.Stop()
	late := time.After(most)
	for {
		now, changed := s.pair.Status()
		if holds(now) {
			return
		}
		select {
		case <-changed:
		case <-looks.C:
		case <-late:
			return
		}
	}
}
