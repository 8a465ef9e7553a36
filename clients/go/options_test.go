package callboard

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"callboard/subscribe/protocol"
)

func TestWrongOptions(t *testing.T) {
	c, err := New(Config{Brokers: []string{"b"}}) // never connects
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that a call which passes the checks returns at once
	failure := func(_ any, err error) error { return err }
	velocity := func(duration any) error {
		return failure(c.Command(ctx, Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, duration}}))
	}
	step := func(turn float64) error {
		c.conn = &connection{}
		defer func() { c.conn, c.lockstep.conn = nil, nil }()
		(&Step{client: c}).Velocity("r0", 0.5, 0, turn)
		return failure(c.sendStep())
	}
	for want, err := range map[string]error{
		"args[3] is the time.Duration 1s": velocity(time.Second),
		"args[3] is NaN":                  velocity(math.NaN()),
		"args[3] is +Inf":                 velocity(float32(math.Inf(1))),
		"args[3] is <nil>":                velocity((*float64)(nil)),
		"args[2] is -Inf":                 step(math.Inf(-1)),
		"ttl is NaN":                      failure(c.Command(ctx, Command{Robot: "r0", Name: "stop", Key: "k", TTL: math.NaN()})),
		"ttl is 1e+10":                    failure(c.Command(ctx, Command{Robot: "r0", Name: "stop", Key: "k", TTL: 1e10})),
		"ttl is -1s":                      failure(c.Request(ctx, Request{Queue: "docks", TTL: -time.Second})),
		`did you mean "rising"?`:          failure(c.Subscribe(ctx, Subscription{ID: "a", Condition: "true", Trigger: "risng"})),
		"`for`: NaN":                      failure(c.Update(ctx, Update{ID: "a", For: new(math.NaN())})),
	} {
		if e, is := errors.AsType[*Error](err); !is || e.Code != protocol.BadMessage || !strings.Contains(e.Message, want) {
			t.Errorf("got %v; want bad_message with %q", err, want)
		}
	}
	for _, valid := range []any{1, uint8(1), float32(1), json.Number("1"), new(1.0), "on", true} {
		if err := velocity(valid); !errors.Is(err, context.Canceled) {
			t.Errorf("the argument %#v: %v", valid, err)
		}
	}
}

func TestNegativeLimit(t *testing.T) {
	if _, err := New(Config{Brokers: []string{"b"}, AckDelay: -1}); err == nil || !strings.Contains(err.Error(), "Config.AckDelay is negative") {
		t.Errorf("got %v; want an error that names AckDelay", err)
	}
}
