package push

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

func TestHoldPassesFullLanesAndOutlastsItsSender(t *testing.T) {
	s := start(t, Config{})
	gone := make(chan struct{})
	s.broker.command = func(ctx context.Context, m protocol.Command) (any, error) {
		if m.Name != protocol.CommandHold {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		s.broker.note("holding %s", m.Robot)
		<-gone
		s.broker.note("held: %v", ctx.Err())
		return nil, nil
	}
	c := s.greeted(t)
	for i := range maxPending {
		c.send(fmt.Sprintf(`{"op":"command","id":"v%d","robot":"r0","name":"velocity","args":[1]}`, i))
	}
	for _, robot := range []string{"r0", "*"} {
		c.send(`{"op":"command","id":"h","robot":"` + robot + `","name":"hold"}`)
		s.broker.expect(t, "holding "+robot)
	}
	c.Close()
	s.broker.expect(t, "disconnect")
	close(gone)
	s.broker.expect(t, "held: <nil>")
	s.broker.expect(t, "held: <nil>")
}

func TestStepExpandsPatterns(t *testing.T) {
	p := lockstepPatterns{robots: []string{"r0", "r1", "s0"}}
	var got []string
	var errors []protocol.StepError
	for m, err := range p.expandStep(func(yield func(protocol.Command, error) bool) {
		for _, robot := range []string{"r*", "x*", "s0", "["} {
			yield(protocol.Command{Robot: robot, Name: "hold"}, nil)
		}
	}) {
		if err != nil {
			errors = append(errors, protocol.StepError{Index: len(got), Code: protocol.ProblemOf(err).Code})
		}
		got = append(got, m.Robot)
	}
	p.restoreIndexes(errors)
	if text := fmt.Sprint(got, errors); text != "[r0 r1 x* s0 [] [{1 not_found } {3 bad_message }]" {
		t.Error(text)
	}
}

func TestStepExpandsPatternVelocity(t *testing.T) {
	p := lockstepPatterns{robots: []string{"r0", "r1", "s0"}}
	var got []string
	for m, err := range p.expandStep(func(yield func(protocol.Command, error) bool) {
		yield(protocol.Command{Robot: "r*", Name: "velocity", Args: []any{0.5}}, nil)
	}) {
		got = append(got, fmt.Sprintf("%s %v %v", m.Robot, m.Args, err))
	}
	if text := strings.Join(got, ", "); text != "r0 [0.5] <nil>, r1 [0.5] <nil>" {
		t.Error(text)
	}
}

func TestPatternVelocityCountsAsPending(t *testing.T) {
	s := start(t, Config{})
	finish := make(chan struct{})
	defer close(finish)
	s.broker.command = func(_ context.Context, m protocol.Command) (any, error) {
		if m.ID == "moves" {
			<-finish
		}
		return nil, nil
	}
	c := s.greeted(t)
	for i := range maxPending / 2 {
		c.send(fmt.Sprintf(`{"op":"command","id":"moves","robot":"r%d","name":"velocity","args":[1]}`, i))
		c.send(`{"op":"command","id":"moves","robot":"s*","name":"velocity","args":[1]}`)
	}
	for _, robot := range []string{"t0", "t*"} {
		c.send(`{"op":"command","id":"full","robot":"` + robot + `","name":"velocity","args":[1]}`)
		if got := c.next(); !strings.Contains(got, `"overloaded"`) {
			t.Fatalf("got %s; expected overloaded", got)
		}
	}
	c.send(`{"op":"command","id":"halts","robot":"t*","name":"velocity","args":[0]}`)
	c.expect(`{"op":"reply","id":"halts","ok":true}`)
}

func TestManyPatternsStopAtOnce(t *testing.T) {
	s := start(t, Config{})
	finish := make(chan struct{})
	defer close(finish)
	s.broker.command = func(_ context.Context, m protocol.Command) (any, error) {
		if m.ID == "waits" {
			<-finish
		}
		return nil, nil
	}
	c := s.greeted(t)
	for i := range 2 * maxPending {
		c.send(fmt.Sprintf(`{"op":"command","id":"waits","robot":"cell%d-*","name":"stop"}`, i))
	}
	c.send(`{"op":"command","id":"last","robot":"last-*","name":"stop"}`)
	c.expect(`{"op":"reply","id":"last","ok":true}`)
}
