package protocol

import (
	"reflect"
	"testing"
	"time"
)

func TestCommandAfter(t *testing.T) {
	for _, c := range []struct {
		command Command
		ttl     float64
		args    []any
	}{
		{Command{Name: "goto"}, 1, nil},
		{Command{Name: "goto", Key: "k"}, 9, nil},
		{Command{Name: "goto", TTL: 1}, 1e-6, nil},
		{Command{Name: "stop"}, 0, nil},
		{Command{Name: "stop", TTL: 3}, 2, nil},
		{Command{Name: "velocity", Args: []any{1, 0, 0, 5}}, 1, []any{1, 0, 0, 4.0}},
		{Command{Name: "velocity", Args: []any{1, 0, 0, 0.5}}, 1e-6, []any{1, 0, 0, 1e-6}},
		{Command{Name: "velocity", Args: []any{1, 0, 0, nil}}, 1, []any{1, 0, 0, nil}},
	} {
		if got := c.command.After(time.Second); got.TTL != c.ttl || !reflect.DeepEqual(got.Args, c.args) {
			t.Errorf("%+v after 1 s has ttl %g and %v, want %g and %v", c.command, got.TTL, got.Args, c.ttl, c.args)
		}
	}
}
