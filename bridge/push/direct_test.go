package push

import (
	"context"
	"fmt"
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
