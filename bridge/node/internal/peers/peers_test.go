package peers

import (
	"context"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/internal/clock"
	"callboard/subscribe/protocol"
)

func TestHandlerIsChosenByKey(t *testing.T) {
	var network Network
	for _, key := range []string{"clock", "", "why"} {
		Handle(&network, key, func(context.Context, *Scope) ([]byte, error) { return []byte(key), nil })
	}
	for question, want := range map[string]string{
		`{"list":"why","why":{}}`: "why",
		` {"why":{},"clock":"x"}`: "clock",
		`{"clock":"","why":null}`: "",
		`{"later":{"why":{}}}`:    "",
	} {
		if got, err := network.Answer(t.Context(), []byte(question)); err != nil || string(got) != want {
			t.Errorf("%s went to %q (%v), want %q", question, got, err, want)
		}
	}
	for _, question := range []string{``, `[]`, `{"why":`, `{"robots":1}`} {
		if _, err := network.Answer(t.Context(), []byte(question)); err == nil || protocol.ProblemOf(err).Code != protocol.BadMessage {
			t.Errorf("%s: %v, want a bad message", question, err)
		}
	}
}

func TestUrgentQuestionIsMarked(t *testing.T) {
	network := &Network{Config: Config{Clock: clock.New()}}
	network.Post = func(_ context.Context, in api.Input, urgent bool) error {
		ask := in.(*api.Ask)
		if !urgent || string(ask.Body) != ` {"robots":null}` {
			t.Errorf("posted %q, urgent %v", ask.Body, urgent)
		}
		network.Answered(&api.Answered{Call: ask.Call, Body: []byte(" 1")})
		return nil
	}
	if answer, err := network.AskUrgently(t.Context(), "b2", "", Scope{}); string(answer) != "1" {
		t.Errorf("the answer is %q (%v)", answer, err)
	}
}
